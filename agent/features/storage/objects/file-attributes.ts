/**
 * Modes and dates as object metadata. `mode` is octal with the file type, and `mtime` is seconds since 1970, as rclone writes them.
 * A link's content is its target. A folder needs no object of its own: `folders` has the attributes of an object's parents, nearest
 * first, and the highest `sequence` decides, which survives a restore as the time of storing does not. A marker named
 * `FOLDER/` stands for a folder that is empty or has changed since.
 */
import type { Stats } from 'node:fs';
import { type Attributes, parse, attributesOf, isFolderMarker } from './public/file-attributes.ts';
import type { ObjectInfo } from './public/object-info.ts';

/** The most parent folders whose attributes a stored file records. Deeper files describe only their nearest parents. */
const PARENTS_MAX = 32;
/** The modes that a new file gets with the usual umasks. */
const DEFAULT_FILE_MODES = [0o100644, 0o100664];

export type Described = Pick<ObjectInfo, 'name' | 'metadata'>;
type Local = Pick<Stats, 'mode' | 'mtimeMs'>;

export function metadataOf(stats: Local, parents: readonly Local[] = [], sequence?: number): Record<string, string> {
  const fields = ({ mode, mtimeMs }: Local): { mode: string; mtime: string } => ({
    mode: mode.toString(8),
    mtime: (mtimeMs / 1_000).toFixed(6),
  });
  const folders = parents.slice(0, PARENTS_MAX).map((parent) => Object.values(fields(parent)).join(' '));
  return {
    ...fields(stats),
    ...(folders.length === 0 ? {} : { folders: folders.join(',') }),
    ...(sequence === undefined ? {} : { sequence: String(sequence) }),
  };
}

const sequenceOf = ({ metadata }: Described): number => Number(metadata['sequence']) || 0;

/**
 * Returns the sequence number for the next file stored in a folder. It is at least the current time, so that it also
 * exceeds those of the folders above.
 */
export function nextSequence(objects: readonly Described[], now: number): number {
  return objects.reduce((highest, object) => Math.max(highest, sequenceOf(object) + 1), now);
}

/** Whether two times in milliseconds are equal, allowing for earlier releases, which recorded whole milliseconds. */
export function isSameTime(ms: number | undefined, otherMs: number): boolean {
  return ms !== undefined && Math.abs(ms - otherMs) < 0.6;
}

export function hasAttributes(attributes: Attributes | undefined, stats: Local): boolean {
  return attributes?.mode === stats.mode && isSameTime(attributes.mtimeMs, stats.mtimeMs);
}

/**
 * Whether a stored file's metadata matches a local file's mode and date. An S3 client records no mode and often no
 * date, so the defaults that `get` applies count as a match.
 */
export function describesFile(object: Pick<ObjectInfo, 'metadata' | 'storedAt'>, stats: Local): boolean {
  const { mode = DEFAULT_FILE_MODES.find((each) => each === stats.mode), mtimeMs = object.storedAt } =
    attributesOf(object);
  return hasAttributes({ mode, mtimeMs }, stats);
}

/** Returns the stored mode and date of each folder, by its name with a final slash. */
export function folderAttributes(objects: readonly Described[]): Map<string, Attributes> {
  const folders = new Map<string, Attributes>();
  for (const object of objects.toSorted((a, b) => sequenceOf(a) - sequenceOf(b))) {
    if (isFolderMarker(object)) folders.set(object.name, attributesOf(object));
    const parts = object.name.replace(/\/$/, '').split('/');
    for (const [index, text] of (object.metadata['folders']?.split(',') ?? []).slice(0, parts.length - 1).entries())
      folders.set(`${parts.slice(0, -1 - index).join('/')}/`, parse(...text.split(' ')));
  }
  return folders;
}
