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

/** The version names a file, so a backup from elsewhere must not choose it freely. */
export const entryList = z.array(
  z.object({
    ...objectInfo.pick({ name: true, size: true, etag: true, metadata: true }).shape,
    version: z.string().regex(/^[0-9a-f]{32}$/),
    attributes: keptAttributes.optional(),
  }),
);
export type Entry = z.infer<typeof entryList>[number];

/** Undefined unless the entry of a series is a snapshot in its repository. Its size is then that of the files. */
export function snapshotOf({
  metadata: { tree, time = '', path = '' },
}: Pick<Entry, 'metadata'>): Snapshot | undefined {
  return tree === undefined ? undefined : { tree, time, path };
}

export type StoredFile = Pick<Entry, 'version' | 'size'>;

export const bucket = z.object({ name: z.string().regex(/^[^/\p{Cc}]{1,255}$/u), settings: keptSettings });
export type Bucket = z.infer<typeof bucket>;

export const generationRecord = z.object({
  /** Orders the generations. Their times may be from a wrong clock. */
  number: z.int().min(1),
  /** Null for the index of a format 1 backup, which recorded none. */
  time: z.number().nullable(),
  /** All that version 0.4 knows of the policy. */
  keep: z.int().min(1),
  /** For a later run that has neither a schedule nor `--keep`. */
  policy: historyPolicy.optional(),
  run: runStamp.optional(),
  /** In the folder `mesh`: the generation of volumes that its manifest names. */
  volumes: z.int().optional(),
  /** In the folder `mesh`: the apps that its run has copied whole. */
  apps: z.array(z.string()).optional(),
  /** In the folder `mesh`: the earlier generations that stay because data was lost after them. */
  holds: z.array(hold).optional(),
  /** A generation is written before its content, and again when the run has ended. */
  isFinished: z.boolean(),
  /** Its run left something out, or kept an earlier copy of it. */
  isPartial: z.boolean().optional(),
  /** Its run goes on to the folder `mesh`, so without that the backup is incomplete. */
  expectsState: z.boolean().optional(),
  entries: entryList,
  /** The earlier versions that stand in for entries whose content has not been copied. */
  fallbacks: entryList,
  /** The versions that the run could not copy. Their absence is no damage to the disk. */
  uncopied: z.array(z.string()).optional(),
  /** Those that were created or configured over S3. */
  buckets: z.array(bucket).optional(),
  /** How long the store kept old versions, by default and in top-level folders. */
  retention: z
    .object({ keepMs: z.number(), folders: z.array(z.object({ folder: z.string(), keepMs: z.number() })) })
    .optional(),
});
export type Generation = z.infer<typeof generationRecord>;

/** What a restore of the generation yields. An entry without content and without a fallback stays, so that it is reported. */
export function resolve({ entries, fallbacks }: Generation, hasContent: (entry: Entry) => boolean): Entry[] {
  const earlier = byName(fallbacks);
  return entries.map((entry) => (hasContent(entry) ? entry : (earlier.get(entry.name) ?? entry)));
}

/** Whether the object is what a restore of the entry yields. An object that was stored in parts comes back with another ETag. */
export function isCopyOf({ etag, version, metadata }: Entry, object: Pick<Entry, 'etag' | 'metadata'>): boolean {
  return (
    (object.etag === etag || object.metadata['restored-from'] === version) &&
    Object.entries(metadata).every(([key, value]) => key === 'restored-from' || object.metadata[key] === value)
  );
}

/** The earlier entries that the listing would drop, or may take back to older content. A version begins with its writer's clock, which can be wrong. */
export function displaced(earlier: readonly Entry[], listed: readonly Entry[]): Entry[] {
  const current = byName(listed);
  return earlier.filter((entry) => {
    const object = current.get(entry.name);
    return object === undefined || (object.version < entry.version && !isCopyOf(entry, object));
  });
}

/** The store's objects, and the earlier entries that it has no record of. */
export function plan(
  earlier: readonly Entry[],
  listed: readonly Entry[],
  carried: readonly Entry[],
): Pick<Generation, 'entries' | 'fallbacks'> {
  const planned = byName([...listed, ...carried]);
  const fallbacks = earlier.filter(({ name, version }) => planned.has(name) && planned.get(name)?.version !== version);
  return { entries: [...planned.values()].sort((a, b) => (a.name < b.name ? -1 : 1)), fallbacks };
}

/** Tags change without a new version, so they are compared too. */
export function hasSameVersions(one: readonly Entry[], other: readonly Entry[]): boolean {
  const versions = new Map(one.map(({ version, attributes }) => [version, attributes]));
  return (
    one.length === other.length &&
    other.every(
      ({ version, attributes }) => versions.has(version) && isDeepStrictEqual(versions.get(version), attributes),
    )
  );
}

/** The count of a schedule without `--keep`. */
export const daysOfRuns = (everyMs: number): number =>
  Math.min(LIMITS.keepMax, Math.max(LIMITS.keepDefault, Math.ceil((LIMITS.keepDefault * DAY) / everyMs)));

/** Without `--keep`, a schedule drops no generation that the backup has kept so far, and a count that was chosen for it stays. */
export function keepOfSchedule(
  everyMs: number,
  earlier: { readonly everyMs: number; readonly keep: number } | undefined,
  keptSoFar = 0,
): number {
  if (earlier !== undefined && earlier.keep !== daysOfRuns(earlier.everyMs)) return earlier.keep;
  return Math.min(LIMITS.keepMax, Math.max(daysOfRuns(everyMs), earlier?.keep ?? 0, keptSoFar));
}

/** The files to read back in this run: those after the cursor, round the end, until the budget is used. */
export function dueForVerification<File extends StoredFile>(
  files: readonly File[],
  cursor: string,
  budgetBytes: number,
): File[] {
  // By the random end of a version. In the order of time, the cursor would follow the new files and never return to the old ones.
  const keyOf = (version: string): string => version.slice(-8) + version;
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
