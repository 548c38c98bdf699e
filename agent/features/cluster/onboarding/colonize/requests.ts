/** The requests for approval that change the colonize role. Each returns the request's ID. */
import type { Principal } from '#agent/platform/contract/principal.ts';
import type { Platform } from '#agent/platform/feature.ts';
import type { Write } from '#mesh/store/types.ts';
import { releasesOf } from '../netboot/release-copy.ts';
import {
  type Assignment,
  CARDS_KEY,
  cardsRecord,
  CONFIRMED_HOSTS,
  ROLE_KEY,
  type WantedRole,
} from '../public/assignment.ts';
import { isConfirmedByRole } from '../public/confirmation.ts';
import type { Materials } from './materials.ts';
import { policyOf, SUDO_SECRET, usesSecret } from './options.ts';

/**
 * Requests that the role be assigned, or ended with null. The same request sets or revokes the sudo password, and keeps
 * the members confirmed that `present` has confirmed.
 */
export async function requestRole(
  platform: Platform,
  materials: Materials,
  present: Assignment | undefined,
  wanted: WantedRole | null,
): Promise<string> {
  const { store, members } = platform;
  const next =
    wanted && (await assignmentOf(platform, wanted, await publicKeyFor(platform, materials, present, wanted)));
  const writes: Write<unknown>[] = [
    next ? { kind: 'put', key: ROLE_KEY, value: next } : { kind: 'delete', key: ROLE_KEY },
  ];

  const publicKey = (next ?? present)?.publicKey;
  const confirmed = members.list().filter((member) => isConfirmedByRole(platform, member));
  if (publicKey !== undefined)
    writes.push({ kind: 'put', key: CARDS_KEY, value: { confirmed: confirmed.map(({ aid }) => aid), publicKey } });
  if (next?.publicKey !== present?.publicKey && store.local.list(CONFIRMED_HOSTS).entries.length > 0)
    writes.push({ kind: 'delete-prefix', prefix: CONFIRMED_HOSTS });

  const all = [...store.qualify({ writes }).writes, ...(await passwordWrites(platform, wanted))];
  return (await store.raw.requestApproval({ writes: all }, next ? 'colonize on' : 'colonize off')).request;
}

/** Requests that the machine with this SSH host key be provisioned like a card that has proved itself. */
export async function requestConfirmation(platform: Platform, hostKey: string, by: Principal): Promise<string> {
  const key = CONFIRMED_HOSTS + Buffer.from(hostKey.replace('SHA256:', ''), 'base64').toString('hex');
  const writes = [{ kind: 'put', key, value: hostKey }] as const;
  return (await platform.as(by).store.requestApproval({ writes }, 'colonize confirm')).request;
}

/** Keeps the SSH key if possible, so that cards that were written earlier still work. */
async function publicKeyFor(
  { store }: Platform,
  materials: Materials,
  present: Assignment | undefined,
  { newKey }: WantedRole,
): Promise<string> {
  if (newKey === true) return materials.proposeKey();
  if (present !== undefined) return present.publicKey;
  const last = cardsRecord.safeParse(store.local.get(CARDS_KEY)?.value).data?.publicKey ?? materials.lastPublicKey;
  return last !== undefined && materials.keyOf(last) !== undefined ? last : materials.proposeKey();
}

async function assignmentOf(platform: Platform, wanted: WantedRole, publicKey: string): Promise<Assignment> {
  const { members } = platform;
  const { node, options, netboot } = wanted;
  const role: Assignment = {
    node: members.find(node).aid,
    origin: members.self().aid,
    options,
    publicKey,
    confirmsProven: !['ask', 'never'].includes(policyOf(options) ?? 'ask'),
  };
  if (netboot === undefined) return role;
  const release = netboot.release ?? (await releasesOf(platform)).knownUrl();
  return { ...role, netboot: { release, installsEmpty: netboot.installsEmpty === true } };
}

async function passwordWrites(platform: Platform, wanted: WantedRole | null): Promise<readonly Write[]> {
  const secrets = await platform.use('secrets');
  if (wanted?.sudoPassword !== undefined)
    return secrets.writesOf({ name: SUDO_SECRET, envelope: wanted.sudoPassword, replaces: [] });
  const isUnused = !usesSecret(wanted?.options ?? []) && secrets.setAt(SUDO_SECRET) !== undefined;
  return isUnused ? secrets.revocationOf(SUDO_SECRET) : [];
}
