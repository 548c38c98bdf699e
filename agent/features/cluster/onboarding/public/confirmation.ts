/** Which members the colonize role has confirmed. */
import { unpack } from '#agent/platform/codec/payload.ts';
import type { Platform } from '#agent/platform/feature.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import { INSTALL_CONFIRMED_MS } from './limits.ts';
import { CONFIRMED_PCS, installedKey, pcConfirmation } from './pcs.ts';
import {
  adoptionKey,
  type Assignment,
  assignment,
  candidatesOf,
  CARDS_KEY,
  cardsRecord,
  confirmsProven,
  proofKey,
  ROLE_KEY,
  witnessKey,
  witnessRecord,
} from './assignment.ts';

/**
 * Whether this member has proved itself to a node that may hold the role, or was installed by it under a policy or a
 * PC's confirmation that covers it. `platform` may be that of any feature.
 */
export function isConfirmedByRole(platform: Platform, member: NodeView): boolean {
  const { aid, joinedAt } = member;
  if (cardsRecord.safeParse(read(platform, CARDS_KEY)).data?.confirmed.includes(aid) === true) return true;
  const role = assignment.safeParse(read(platform, ROLE_KEY)).data;
  const holder = role && (confirmingCandidate(platform, role, member) ?? witnessedHolder(platform, role, member));
  if (holder !== undefined) return true;
  return macsOf(member).some((mac) => {
    const confirmed = pcConfirmation.optional().safeParse(read(platform, CONFIRMED_PCS + mac)).data;
    const hasJoinedThen = confirmed !== undefined && Math.abs((joinedAt ?? 0) - confirmed.at) < INSTALL_CONFIRMED_MS;
    return hasJoinedThen && confirmed.holders.some((each) => hasInstalled(platform, each, member, mac));
  });
}

/**
 * Records which candidate has confirmed each member, so that the confirmation outlasts that node's vote and its
 * membership. `platform` must be that of the onboarding feature on a voter.
 */
export async function witnessConfirmations(platform: Platform, role: Assignment): Promise<void> {
  for (const member of platform.members.list()) {
    const holder = confirmingCandidate(platform, role, member);
    if (holder === undefined || witnessedHolder(platform, role, member) !== undefined) continue;
    await platform.store.put(witnessKey(member.aid), { holder, joinedAt: member.joinedAt });
  }
}

function confirmingCandidate(platform: Platform, role: Assignment, member: NodeView): string | undefined {
  const candidates = candidatesOf(role, platform.members.list());
  return candidates.find(({ aid }) => hasConfirmed(platform, role, aid, member))?.aid;
}

/** Returns the node that confirmed the member while it was a candidate, unless that node is banned or suspended. */
function witnessedHolder(platform: Platform, role: Assignment, member: NodeView): string | undefined {
  const record = witnessRecord.safeParse(read(platform, witnessKey(member.aid))).data;
  if (record?.joinedAt !== member.joinedAt) return undefined;
  const { holder } = record;
  const isDistrusted =
    platform.node.credentials.removal(holder) === 'bar' || platform.members.get(holder)?.access?.suspended != null;
  return !isDistrusted && hasConfirmed(platform, role, holder, member) ? holder : undefined;
}

/** Whether `holder` has recorded the member in a way that the role's approval covers. */
function hasConfirmed(platform: Platform, role: Assignment, holder: string, member: NodeView): boolean {
  const isRecorded = (keyOf: typeof proofKey): boolean =>
    holder !== member.aid && read(platform, keyOf(holder, member.fingerprint)) !== undefined;
  if (confirmsProven(role) && isRecorded(proofKey)) return true;
  if (role.confirms === true && isRecorded(adoptionKey)) return true;
  return (
    role.netboot?.installsEmpty === true && macsOf(member).some((mac) => hasInstalled(platform, holder, member, mac))
  );
}

function hasInstalled(platform: Platform, holder: string, { aid, fingerprint }: NodeView, mac: string): boolean {
  return holder !== aid && read(platform, installedKey(holder, mac)) === fingerprint;
}

const macsOf = ({ capabilities }: NodeView): readonly string[] => capabilities?.macs ?? [];

function read({ store }: Platform, key: string): unknown {
  const stored = store.raw.local.get(`onboarding/${key}`)?.value;
  return stored && unpack(stored.subarray());
}
