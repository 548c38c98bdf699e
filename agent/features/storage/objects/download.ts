/** Writes objects below a local folder. No stored name or link makes it write anywhere else. */
import { constants, type Stats } from 'node:fs';
import { chmod, lutimes, mkdir, open, rename, rm, stat, symlink, utimes } from 'node:fs/promises';
import { dirname, extname, join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import type { AgentClient } from '#agent/api/client.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { inTerminal } from '#core/errors/advice.ts';
import { Fault } from '#core/errors/fault.ts';
import { waitForLock } from '#core/node/process-lock.ts';
import { bytesOf, ignoreUnsupported, statIfExists } from '#core/node/local-path.ts';
import { escapesFolder } from '#core/node/portable-path.ts';
import type { ContentCheck } from './content-check.ts';
import type { ObjectInfo } from './public/object-info.ts';
import { errors } from './public/errors.ts';
import { hasContentOf } from './etag.ts';
import { type Attributes, attributesOf, isLink } from './public/file-attributes.ts';
import { isSameTime } from './file-attributes.ts';
import type { Advance } from './public/transfer.ts';

/**
 * The mode bits that a downloaded file keeps. Set-user-ID and set-group-ID are dropped, because they would apply to
 * whoever downloads it.
 */
const FILE_MODE_BITS = 0o777;
const FOLDER_MODE_BITS = 0o3777;
const LINK_BYTES_MAX = 4_095;
const FILE_NAME_BYTES_MAX = 255;
const CLOCK_SKEW_MS = 60_000;

/** Splits a stored name into path components. Throws if it would lead outside the target folder. */
export function safeParts(relative: string): string[] {
  const parts = relative.split('/');
  if (parts.some((part) => ['', '.'].includes(part) || escapesFolder(part)))
    throw new Fault(errors.invalidFileStoreRequest, `"${relative}" is not a path inside the target folder`, {
      next: inTerminal('Download it by itself, with a file name of your choice: `robonet store get NAME FILE`.'),
    });
  return parts;
}

/** The path of `parts` below the root. Throws if one of them is a link or a file. `create` is called for each that is missing. */
export async function checkFolders(
  root: string,
  parts: readonly string[],
  create?: (path: string, depth: number) => Promise<void>,
): Promise<string> {
  let path = root;
  for (const [index, part] of parts.entries()) {
    path = join(path, part);
    const found = await statIfExists(path);
    if (found === undefined) await create?.(path, index + 1);
    else if (!found.isDirectory())
      throw new Fault(
        errors.localFileUnusable,
        `${path} is a ${found.isSymbolicLink() ? 'link' : 'file'}, not a folder`,
      );
  }
  return path;
}

/** Returns the version id in the name of a partial download, or undefined for any other file name. */
export function versionOfPartial(fileName: string): string | undefined {
  return /^\.robonet-([0-9a-f]{32})\.part$/.exec(fileName)?.[1];
}

/**
 * Creates a folder with its stored mode, so that a private one is private from the start. It stays writable for its
 * owner until `setFolderAttributes`.
 */
export async function makeFolder(path: string, attributes: Attributes | undefined): Promise<void> {
  await mkdir(bytesOf(path), { recursive: true, mode: ((attributes?.mode ?? 0o777) & 0o777) | 0o700 });
}

export async function setFolderAttributes(path: string, { mode, mtimeMs }: Attributes): Promise<void> {
  if (mtimeMs !== undefined)
    await utimes(bytesOf(path), new Date(systemClock.wall()), timeOf(mtimeMs)).catch(ignoreUnsupported);
  if (mode !== undefined) await chmod(bytesOf(path), mode & FOLDER_MODE_BITS).catch(ignoreUnsupported);
}

export function mtimeOf(object: ObjectInfo): number {
  return attributesOf(object).mtimeMs ?? object.storedAt;
}

/**
 * Compares a local file with a stored file. `current` means the same content. Otherwise the dates decide, and an equal
 * date counts as `newer`, because an edit may keep the date.
 */
export async function compare(
  path: string,
  object: ObjectInfo,
  content: ContentCheck,
): Promise<'absent' | 'current' | 'newer' | 'older'> {
  const found = await statIfExists(path);
  if (found === undefined) return 'absent';
  if (!found.isFile() && !found.isSymbolicLink())
    throw new Fault(
      errors.localFileUnusable,
      `${path} is ${found.isDirectory() ? 'a folder, ' : ''}not a regular file`,
      {
        next: 'Choose another path, or - for standard output.',
      },
    );
  if (found.isSymbolicLink() === isLink(object) && (await content.matches(path, found, object).catch(ignoreUnreadable)))
    return 'current';
  // A date in the future would make every local edit look older.
  if (mtimeOf(object) > systemClock.wall() + CLOCK_SKEW_MS) return 'newer';
  return found.mtimeMs < mtimeOf(object) && !isSameTime(mtimeOf(object), found.mtimeMs) ? 'older' : 'newer';
}

export function ignoreUnreadable(error: NodeJS.ErrnoException): false {
  if (error.code !== 'EACCES') throw error;
  return false;
}

/** Returns which attributes of an existing file, link or folder a download would change: `mode`, `date` or both. */
export function differingAttributes(found: Stats | undefined, { mode, mtimeMs }: Attributes): string[] {
  if (found === undefined) return [];
  const bits = found.isDirectory() ? FOLDER_MODE_BITS : FILE_MODE_BITS;
  return [
    ...(mode !== undefined && !found.isSymbolicLink() && ((found.mode ^ mode) & bits) !== 0 ? ['mode'] : []),
    ...(mtimeMs !== undefined && !isSameTime(mtimeMs, found.mtimeMs) ? ['date'] : []),
  ];
}

/** Sets a local file's date and mode to the stored ones. Use it when the content already matches. */
export async function updateAttributes(path: string, object: ObjectInfo): Promise<void> {
  const found = await statIfExists(path);
  const { mode } = attributesOf(object);
  if (found === undefined) return;
  if (!isSameTime(mtimeOf(object), found.mtimeMs))
    await lutimes(bytesOf(path), new Date(systemClock.wall()), timeOf(mtimeOf(object))).catch(ignoreUnsupported);
  if (found.isFile() && mode !== undefined && ((found.mode ^ mode) & FILE_MODE_BITS) !== 0)
    await chmod(bytesOf(path), mode & FILE_MODE_BITS).catch(ignoreUnsupported);
}

/** An unused path beside a file, named after its date. */
export async function asidePath(path: string): Promise<string> {
  const stamp = ((await statIfExists(path))?.mtime ?? new Date(systemClock.wall()))
    .toISOString()
    .slice(0, 19)
    .replaceAll(/[-:]/g, '');
  const extension = extname(path);
  for (let count = 1; ; count += 1) {
    const tag = `.local-${stamp}${count === 1 ? '' : `-${count}`}`;
    const long = path.slice(0, path.length - extension.length) + tag + extension;
    const candidate =
      bytesOf(long.split('/').at(-1) ?? '').length <= FILE_NAME_BYTES_MAX ? long : join(dirname(path), `file${tag}`);
    if ((await statIfExists(candidate)) === undefined) return candidate;
  }
}

interface Download {
  readonly client: AgentClient;
  readonly signal: AbortSignal;
  readonly advance: Advance;
  /** Runs when the content is complete, before it replaces what is at the path. */
  readonly beforeReplacing: () => Promise<void>;
}

/**
 * Downloads a stored file to `path`. Waits while another command downloads the same version into that folder, because
 * both would use one partial file.
 */
export async function download(object: ObjectInfo, path: string, options: Download): Promise<void> {
  const { dev, ino } = await stat(bytesOf(dirname(path)), { bigint: true });
  const release = await waitForLock(`download-${dev}-${ino}-${object.version}`, options.signal);
  await downloadLocked(object, path, options).finally(release);
}

/** Appends to what an earlier attempt at the same version has left, and renames the file when it is complete. */
async function downloadLocked(
  object: ObjectInfo,
  path: string,
  { client, signal, advance, beforeReplacing }: Download,
): Promise<void> {
  const { name, version, size } = object;
  const partial = bytesOf(join(dirname(path), `.robonet-${version}.part`));
  if (isLink(object)) {
    const target =
      size > LINK_BYTES_MAX
        ? Buffer.alloc(0)
        : await buffer(client.stream('objects.get', { name, version }, { signal }));
    if (target.length === 0 || target.includes(0))
      throw new Fault(errors.invalidFileStoreRequest, `"${name}" is marked as a link, but its content is not a path`);
    await rm(partial, { force: true });
    await symlink(target, partial).catch((error: NodeJS.ErrnoException) => {
      ignoreUnsupported(error);
      throw new Fault(errors.localFileUnusable, `the disk of ${path} cannot hold links`, { cause: error });
    });
    await lutimes(partial, new Date(systemClock.wall()), timeOf(mtimeOf(object)));
    return moveIntoPlace(partial, path, beforeReplacing);
  }
  const { mode } = attributesOf(object);
  const file = await open(
    partial,
    constants.O_WRONLY | constants.O_CREAT | constants.O_NOFOLLOW,
    ((mode ?? 0o666) & FILE_MODE_BITS) | 0o600,
  );
  try {
    if ((await file.stat()).size > size) await file.truncate();
    const offset = (await file.stat()).size;
    advance(offset);
    // Writes by position, because on a system without locks another command may be writing to this file.
    const fill = async (start: number, end: number, count: Advance): Promise<void> => {
      let position = start;
      for await (const piece of client.stream(
        'objects.get',
        { name, version, offset: start, length: end - start },
        { signal },
      )) {
        for (let at = 0; at < piece.length;)
          at += (await file.write(piece, at, piece.length - at, position + at)).bytesWritten;
        position += piece.length;
        count(piece.length);
      }
    };
    await fill(offset, size, advance).catch(async (error: unknown) => {
      // An empty file has nothing to resume, and would stay for good once the object has a new version.
      if ((await file.stat()).size === 0) await rm(partial, { force: true });
      throw error;
    });
    // A power cut or a pulled disk can leave a partial file with the right length and the wrong bytes.
    if (offset > 0 && !(await hasContentOf(partial, object))) await fill(0, offset, () => undefined);
    await file.utimes(new Date(systemClock.wall()), timeOf(mtimeOf(object)));
    await file.sync();
    await moveIntoPlace(partial, path, beforeReplacing);
    // Only now, because a read-only partial file could not be resumed.
    if (mode !== undefined) await file.chmod(mode & FILE_MODE_BITS).catch(ignoreUnsupported);
  } finally {
    await file.close();
  }
}

/**
 * Renames a finished download to its final path. exFAT refuses a name with a character such as `:` with EINVAL, or with
 * ENOENT under FUSE.
 */
async function moveIntoPlace(partial: Buffer, path: string, beforeReplacing: () => Promise<void>): Promise<void> {
  await beforeReplacing().catch(async (error: unknown) => {
    await rm(partial, { force: true });
    throw error;
  });
  await rename(partial, bytesOf(path)).catch(async (error: NodeJS.ErrnoException) => {
    if (!['EINVAL', 'ENOENT'].includes(error.code ?? '')) throw error;
    // If the partial file is gone, that was the cause.
    await rm(partial);
    throw new Fault(
      errors.localFileUnusable,
      `the disk does not accept the name ${path}; download it by itself, under another name`,
      { cause: error },
    );
  });
}

/**
 * Formats a time as seconds for `utimes`. It is a string because Node takes a negative number as the current time, and
 * a Date has only milliseconds.
 */
function timeOf(ms: number): string {
  return (ms / 1_000).toFixed(6);
}
