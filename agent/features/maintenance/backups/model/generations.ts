/** What a generation of a backup lists. Pure. */
import { isDeepStrictEqual } from 'node:util';
import * as z from 'zod';
import { keptAttributes } from '#agent/features/storage/objects/contract.ts';
import { objectInfo } from '#agent/features/storage/objects/public/object-info.ts';
import { keptSettings } from '#agent/features/storage/s3/public/settings-schema.ts';
import { DAY } from '#core/time/time.ts';
import { historyPolicy, runStamp } from './history.ts';
import { hold } from './holds.ts';
import { BACKUP_LIMITS as LIMITS } from './limits.ts';
import type { Snapshot } from '../restic/writer.ts';

/**
 * The entries of a generation. A version is used as a file name, so its form is restricted, also in a backup from
 * elsewhere.
 */
export const entryList = z.array(
  z.object({
    ...objectInfo.pick({ name: true, size: true, etag: true, metadata: true }).shape,
    version: z.string().regex(/^[0-9a-f]{32}$/),
    attributes: keptAttributes.optional(),
  }),
);
export type Entry = z.infer<typeof entryList>[number];

/**
 * Returns the restic snapshot that an entry refers to, or undefined if the entry is not a snapshot. The size of such an
 * entry is the total size of its files.
 */
export function snapshotOf({
  metadata: { tree, time = '', path = '' },
}: Pick<Entry, 'metadata'>): Snapshot | undefined {
  return tree === undefined ? undefined : { tree, time, path };
}

export type StoredFile = Pick<Entry, 'version' | 'size'>;

export const bucket = z.object({ name: z.string().regex(/^[^/\p{Cc}]{1,255}$/u), settings: keptSettings });
export type Bucket = z.infer<typeof bucket>;

export const generationRecord = z.object({
  /** The sequence number that orders the generations, because their times may come from a wrong clock. */
  number: z.int().min(1),
  /** The time of the run. Null for the index of a format 1 backup, which recorded no time. */
  time: z.number().nullable(),
  /** The most generations that the retention policy keeps, as `storedKeep` gives it. */
  keep: z.int().min(1),
  /** The retention policy that a later run uses if it has neither a schedule nor `--keep`. */
  policy: historyPolicy.optional(),
  run: runStamp.optional(),
  /** The number of the generation of volumes that this generation's manifest names. Only in the folder `mesh`. */
  volumes: z.int().optional(),
  /** The apps that the run has copied completely. Only in the folder `mesh`. */
  apps: z.array(z.string()).optional(),
  /** The earlier generations that are kept because data was lost after them. Not in the folder `volumes`. */
  holds: z.array(hold).optional(),
  /**
   * False while the run is still copying. A generation is written before its content, and again when the run has ended.
   */
  isFinished: z.boolean(),
  /** True if the run left something out, or kept an earlier copy of it. */
  isPartial: z.boolean().optional(),
  /** True if the run also writes the folder `mesh`, so that the backup is incomplete without that folder. */
  expectsState: z.boolean().optional(),
  entries: entryList,
  /** The earlier versions that stand in for entries whose content has not been copied. */
  fallbacks: entryList,
  /** The versions that the run could not copy. Their absence is no damage to the disk. */
  uncopied: z.array(z.string()).optional(),
  /** The buckets that were created or configured over S3. */
  buckets: z.array(bucket).optional(),
  /** How long the file store kept old versions, by default and in top-level folders. */
  retention: z
    .object({ keepMs: z.number(), folders: z.array(z.object({ folder: z.string(), keepMs: z.number() })) })
    .optional(),
});
export type Generation = z.infer<typeof generationRecord>;

/**
 * Returns the entries that a restore of the generation yields, with a fallback in place of each entry that lacks its
 * content. An entry without either stays, so that it is reported.
 */
export function resolve({ entries, fallbacks }: Generation, hasContent: (entry: Entry) => boolean): Entry[] {
  const earlier = byName(fallbacks);
  return entries.map((entry) => (hasContent(entry) ? entry : (earlier.get(entry.name) ?? entry)));
}

/**
 * Whether the stored file equals what a restore of the entry yields. A file that was stored in parts is restored with
 * another ETag.
 */
export function isCopyOf({ etag, version, metadata }: Entry, object: Pick<Entry, 'etag' | 'metadata'>): boolean {
  return (
    (object.etag === etag || object.metadata['restored-from'] === version) &&
    Object.entries(metadata).every(([key, value]) => key === 'restored-from' || object.metadata[key] === value)
  );
}

/**
 * Returns the earlier entries that the new listing would drop, or may revert to older content. A version ID begins with
 * its writer's clock time, which can be wrong.
 */
export function displaced(earlier: readonly Entry[], listed: readonly Entry[]): Entry[] {
  const current = byName(listed);
  return earlier.filter((entry) => {
    const object = current.get(entry.name);
    return object === undefined || (object.version < entry.version && !isCopyOf(entry, object));
  });
}

/**
 * Returns the entries and fallbacks of a new generation. `listed` are the stored files, and `carried` are the earlier
 * entries that the file store has no record of.
 */
export function plan(
  earlier: readonly Entry[],
  listed: readonly Entry[],
  carried: readonly Entry[],
): Pick<Generation, 'entries' | 'fallbacks'> {
  const planned = byName([...listed, ...carried]);
  const fallbacks = earlier.filter(({ name, version }) => planned.has(name) && planned.get(name)?.version !== version);
  return { entries: [...planned.values()].sort((a, b) => (a.name < b.name ? -1 : 1)), fallbacks };
}

/**
 * Whether two lists have the same versions and attributes. Tags change without a new version, so they are compared too.
 */
export function hasSameVersions(one: readonly Entry[], other: readonly Entry[]): boolean {
  const versions = new Map(one.map(({ version, attributes }) => [version, attributes]));
  return (
    one.length === other.length &&
    other.every(
      ({ version, attributes }) => versions.has(version) && isDeepStrictEqual(versions.get(version), attributes),
    )
  );
}

/**
 * Returns the default `keep` of a schedule with this interval: enough runs to cover `keepDefault` days, within the
 * limits.
 */
export const daysOfRuns = (everyMs: number): number =>
  Math.min(LIMITS.keepMax, Math.max(LIMITS.keepDefault, Math.ceil((LIMITS.keepDefault * DAY) / everyMs)));

/**
 * Returns the `keep` of a schedule that is set without `--keep`. A count that was chosen earlier stays, and otherwise
 * no generation that the backup has kept so far is dropped.
 */
export function keepOfSchedule(
  everyMs: number,
  earlier: { readonly everyMs: number; readonly keep: number } | undefined,
  keptSoFar = 0,
): number {
  if (earlier !== undefined && earlier.keep !== daysOfRuns(earlier.everyMs)) return earlier.keep;
  return Math.min(LIMITS.keepMax, Math.max(daysOfRuns(everyMs), earlier?.keep ?? 0, keptSoFar));
}

/**
 * Returns the files to read back in this run. Starts after the cursor, wraps around at the end, and stops when the
 * budget is used.
 */
export function dueForVerification<File extends StoredFile>(
  files: readonly File[],
  cursor: string,
  budgetBytes: number,
): File[] {
  // Sort by the last digits of each version, which are evenly distributed. In time order, the cursor would follow the
  // new files and never return to the old files.
  const keyOf = (version: string): string => version.slice(-2) + version.slice(-4, -2) + version;
  const sorted = files.toSorted((a, b) => (keyOf(a.version) < keyOf(b.version) ? -1 : 1));
  const isAfter = ({ version }: File): boolean => keyOf(version) > keyOf(cursor);
  let left = budgetBytes;
  return [...sorted.filter(isAfter), ...sorted.filter((file) => !isAfter(file))].filter(({ size }) => {
    left -= size;
    return left + size > 0;
  });
}

export function totalBytes(entries: readonly StoredFile[]): number {
  return entries.reduce((sum, { size }) => sum + size, 0);
}

function byName(entries: readonly Entry[]): Map<string, Entry> {
  return new Map(entries.map((entry) => [entry.name, entry]));
}
