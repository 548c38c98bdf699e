/** Which members the colonize role has confirmed. */
import { unpack } from '#agent/platform/codec/payload.ts';
import type { Platform } from '#agent/platform/feature.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import { INSTALL_CONFIRMED_MS } from './limits.ts';
import { CONFIRMED_PCS, installedKey, pcConfirmation } from './pcs.ts';
import {
  adoptionKey,
  assignment,
  candidatesOf,
  CARDS_KEY,
  cardsRecord,
  confirmsProven,
  proofKey,
  ROLE_KEY,
} from './assignment.ts';

/**
 * Whether this member has proved itself to a node that may hold the role, or was installed by it under a policy or a
 * PC's confirmation that covers it. `platform` may be that of any feature.
 */
export function isConfirmedByRole({ store, members }: Platform, member: NodeView): boolean {
  const { aid, fingerprint, joinedAt, capabilities } = member;
  const read = (key: string): unknown => {
    const stored = store.raw.local.get(`onboarding/${key}`)?.value;
    return stored && unpack(stored.subarray());
  };
  if (cardsRecord.safeParse(read(CARDS_KEY)).data?.confirmed.includes(aid) === true) return true;
  const role = assignment.safeParse(read(ROLE_KEY)).data;
  const holders = role ? candidatesOf(role, members.list()).map((each) => each.aid) : [];
  const isRecorded = (keyOf: typeof proofKey): boolean =>
    holders.some((holder) => holder !== aid && read(keyOf(holder, fingerprint)) !== undefined);
  if (role !== undefined && confirmsProven(role) && isRecorded(proofKey)) return true;
  if (role?.confirms === true && isRecorded(adoptionKey)) return true;
  return (capabilities?.macs ?? []).some((mac) => {
    const hasInstalled = (holder: string): boolean => holder !== aid && read(installedKey(holder, mac)) === fingerprint;
    if (role?.netboot?.installsEmpty === true && holders.some(hasInstalled)) return true;
    const confirmed = pcConfirmation.optional().safeParse(read(CONFIRMED_PCS + mac)).data;
    const hasJoinedThen = confirmed !== undefined && Math.abs((joinedAt ?? 0) - confirmed.at) < INSTALL_CONFIRMED_MS;
    return hasJoinedThen && confirmed.holders.some(hasInstalled);
  });
}
