/** Plans and carries out the revert of one node's changes. It relies on what this node observed: who sent a change, and when it arrived. */
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { isFaultAmong } from '#core/errors/fault.ts';
import type { Entry } from '#agent/features/storage/objects/public/catalog-entry.ts';
import { BUCKET_SETTINGS } from '#agent/features/storage/objects/public/store-types.ts';
import { forEachLimited } from '#agent/platform/control/concurrency.ts';
import type { Context } from './context.ts';
import type { TrashEntry } from './trash.ts';
import { isLater, SYSTEM_PREFIX, writerOf } from '#agent/features/storage/objects/public/version.ts';
import type { Author, Writer } from './writer.ts';

const ENTRIES_PER_STEP = 1_000;
const WRITES_AT_ONCE = 128;

export interface Reversal {
  readonly name: string;
  /** The version to restore, or undefined if the name is to be deleted. */
  readonly restore: Entry | undefined;
}

export interface RevertPlan {
  readonly reversals: Reversal[];
  readonly skips: { readonly name: string; readonly reason: string }[];
}

/**
 * Whether a name's changes are reverted. Bucket settings are included, because an expiry rule or public access that
 * stayed would do harm after the undo.
 */
const isRevertible = (name: string): boolean => !name.startsWith(SYSTEM_PREFIX) || name.startsWith(BUCKET_SETTINGS);

export const shownName = (name: string): string => name.replace(BUCKET_SETTINGS, 'the bucket setting ');

/**
 * Plans the revert of a node's changes since a time. An operator's signature comes only with a push, so a version that
 * names an operator without one is kept unless `includeUnverified` is set.
 */
export async function planRevert(
  { env, catalog, trash }: Context,
  node: string,
  since: number,
  includeUnverified = false,
): Promise<RevertPlan> {
  const suspect = writerOf(node);
  const isOwnRevert = ({ via, origin }: Entry): boolean => via === 'undo' && origin === writerOf(env.self);
  const isUnsigned = (entry: Entry): boolean =>
    (entry.origin ?? entry.writer) === suspect &&
    (entry.receivedAt ?? entry.time) >= since &&
    entry.operator === undefined &&
    !isOwnRevert(entry);
  const isWritten = (entry: Entry): boolean =>
    isUnsigned(entry) && (includeUnverified || entry.statedOperator === undefined);
  // A tombstone without a purge may be a forged expiry, so those versions can be restored too.
  const isUnsignedPurge = ({ purge, purgeOperator }: TrashEntry): boolean =>
    purge?.node === suspect && purge.at >= since && purgeOperator === undefined;
  const isPurged = (entry: TrashEntry): boolean =>
    isUnsignedPurge(entry) && (includeUnverified || entry.purge?.statedOperator === undefined);
  const names = new Set<string>();
  const scan = async <Item extends Entry>(
    read: (seq: number) => Item[],
    isChanged: (item: Item) => boolean,
  ): Promise<void> => {
    for (let items = read(0); items.length > 0; items = read(items.at(-1)?.seq ?? 0)) {
      for (const item of items) if (isChanged(item) && isRevertible(item.name)) names.add(item.name);
      await new Promise<void>((resolve) => env.after(0, resolve));
    }
  };
  await scan((seq) => catalog.since(seq, ENTRIES_PER_STEP), isUnsigned);
  await scan((seq) => trash.since(seq, ENTRIES_PER_STEP), isUnsignedPurge);
  const plan: RevertPlan = { reversals: [], skips: [] };
  for (const name of [...names].sort()) {
    const live = catalog.versions(name);
    const trashed = trash.versions(name);
    const stated = trashed.find((entry) => isUnsignedPurge(entry) && !isPurged(entry))?.purge?.statedOperator;
    if (stated !== undefined)
      plan.skips.push({
        name,
        reason: `the node states that ${stated} asked for its purge; if that is false, add --unverified`,
      });
    const hidden = trashed.filter((entry) => isPurged(entry) || entry.purge === undefined);
    const all = [...live, ...hidden].sort((a, b) => (isLater(a, b) ? -1 : 1));
    const current = live[0];
    const before = all.find((entry) => !isWritten(entry));
    if (current !== undefined && current === before) {
      if (isUnsigned(current)) {
        const reason = `${current.writerName} states that ${current.statedOperator ?? ''} asked for it; if that is false, add --unverified`;
        plan.skips.push({ name, reason });
      } else if (current.via !== 'undo' && live.some(isWritten))
        plan.skips.push({ name, reason: `${current.writerName} changed it afterwards` });
    } else if (before?.deleted === false) plan.reversals.push({ name, restore: before });
    else if (before === undefined && Object.keys(all.at(-1)?.replaces ?? {}).length > 0)
      plan.skips.push({ name, reason: 'the earlier version has expired' });
    else if (current?.deleted === false) plan.reversals.push({ name, restore: undefined });
  }
  return plan;
}

/** Turns a plan's restores of purged versions into skips, for a caller who may not restore them. */
export function withoutPurged({ reversals, skips }: RevertPlan): RevertPlan {
  const isPurged = ({ restore }: Reversal): boolean => restore !== undefined && 'purge' in restore;
  const refused = reversals
    .filter(isPurged)
    .map(({ name }) => ({ name, reason: 'it was purged, so only an admin can restore it' }));
  return { reversals: reversals.filter((reversal) => !isPurged(reversal)), skips: [...skips, ...refused] };
}

/**
 * Carries out a revert plan, and returns what was done. A name whose earlier version cannot be read is skipped; any
 * other failure ends the run.
 */
export async function revert(writer: Writer, { reversals, skips }: RevertPlan, author: Author): Promise<RevertPlan> {
  const done: RevertPlan = { reversals: [], skips: [...skips] };
  const options = { author: { ...author, via: 'undo' } } as const;
  await forEachLimited(reversals, WRITES_AT_ONCE, async (reversal) => {
    const { name, restore } = reversal;
    try {
      if (restore === undefined) await writer.remove(name, options);
      else if (name.startsWith(BUCKET_SETTINGS))
        await writer.put(name, [], { ...options, attributes: () => restore.attributes ?? {} });
      else await writer.copy(name, [restore], { ...options, etag: restore.etag, metadata: restore.metadata });
      done.reversals.push(reversal);
    } catch (error) {
      if (!isFaultAmong(error, [ERROR_CODE.storedFileNotFound, ERROR_CODE.noIntactCopy])) throw error;
      done.skips.push({ name, reason: error.message });
    }
  });
  return done;
}
