/** The invitations and admissions that a member made without a key. The mesh's log names only the node. */
import type { Principal } from '#agent/platform/contract/principal.ts';
import { UNDO_KEPT_MS } from '#agent/platform/definitions/undo-points.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { isFault } from '#core/errors/fault.ts';

/** Followed by the id of an invitation or the identity of a machine. The value is the time, as text. */
const prefixOf = (node: string): string => `members/trusted/unsigned/${node}/`;
const EXPIRED_AT_ONCE = 16;

/** Call it after the change. If the store refuses the record, `sentinel undo` only names the machine. */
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

/** Their times, by id. Any member can forge these records, so check them against the log. */
export function unsignedAdmissions({ store }: Platform, node: string): ReadonlyMap<string, number> {
  const prefix = prefixOf(node);
  const { entries } = store.raw.local.list(prefix);
  return new Map(entries.map(({ key, value }) => [key.slice(prefix.length), Number(new TextDecoder().decode(value))]));
}
