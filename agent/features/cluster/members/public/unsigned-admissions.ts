/**
 * Records the invitations and admissions that a node made without an operator key. The mesh log names only the node.
 */
import type { Principal } from '#agent/platform/contract/principal.ts';
import { UNDO_KEPT_MS } from '#agent/platform/definitions/undo-points.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { isFault } from '#core/errors/fault.ts';

/**
 * Returns the key prefix of a node's records. An invitation's ID or a machine's ID follows it, and the value is the
 * time, as text.
 */
const prefixOf = (node: string): string => `members/trusted/unsigned/${node}/`;
const EXPIRED_AT_ONCE = 16;

/**
 * Records an invitation or admission that a node has just made without an operator key. If the store refuses the
 * record, `sentinel undo` only names the machine instead of listing it for a ban.
 */
export async function recordIfUnsigned(platform: Platform, by: Principal, id: string): Promise<void> {
  const { authority, clock, store, log } = platform;
  if (!authority.isLoneMember(by)) return;
  const prefix = prefixOf(by.node);
  const now = clock.wall();
  const expired = [...unsignedAdmissions(platform, by.node)].filter(([, at]) => at < now - UNDO_KEPT_MS);
  const deletions = expired.slice(0, EXPIRED_AT_ONCE).map(([old]) => ({ kind: 'delete', key: prefix + old }) as const);
  try {
    await store.raw.transact({
      writes: [...deletions, { kind: 'put', key: prefix + id, value: Buffer.from(String(now)) }],
    });
  } catch (error) {
    if (!isFault(error)) throw error;
    log('info', `the admission was not recorded for an undo: ${error.message}`);
  }
}

/**
 * Returns the times of a node's unsigned invitations and admissions, by ID. Any node can forge these records, so check
 * them against the mesh log.
 */
export function unsignedAdmissions({ store }: Platform, node: string): ReadonlyMap<string, number> {
  const prefix = prefixOf(node);
  const { entries } = store.raw.local.list(prefix);
  return new Map(entries.map(({ key, value }) => [key.slice(prefix.length), Number(new TextDecoder().decode(value))]));
}
