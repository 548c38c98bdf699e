/** Copies one file of a volume to this computer. */
import { createHash } from 'node:crypto';
import { createReadStream, lstatSync } from 'node:fs';
import { mkdir, open, rename, rm, utimes } from 'node:fs/promises';
import { dirname, join, parse } from 'node:path';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { isFault } from '#core/errors/fault.ts';
import type { FileEntry, FileStart } from './schemas.ts';

/** Reads the file in the volume. With `after` it yields the rest, or throws if the file has another start. */
export type ReadFile = (after?: FileStart) => AsyncIterable<Uint8Array>;

export interface LocalCopy {
  readonly path: string;
  /** False if the copy was whole already. */
  readonly isNew: boolean;
}

export const setTime = (path: string, at: number): Promise<void> => utimes(path, new Date(at), new Date(at));

export async function startOf(path: string): Promise<FileStart> {
  const hash = createHash('sha256');
  let bytes = 0;
  for await (const piece of createReadStream(path) as AsyncIterable<Buffer>) {
    hash.update(piece);
    bytes += piece.length;
  }
  return { bytes, sha256: hash.digest('hex') };
}

export function looksSame(path: string, { bytes, modifiedAt }: FileEntry): boolean {
  const status = lstatSync(path, { throwIfNoEntry: false });
  return status?.isFile() === true && status.size === bytes && Math.abs(status.mtimeMs - modifiedAt) < 1;
}

/** Writes the file to `path`, in place of any other. An interrupted download continues where it stopped. */
export async function download(read: ReadFile, file: FileEntry, path: string): Promise<LocalCopy> {
  const partial = join(
    dirname(path),
    `.${createHash('sha256').update(parse(path).base).digest('hex').slice(0, 16)}.partial`,
  );
  await mkdir(dirname(path), { recursive: true });
  const isBegun = lstatSync(partial, { throwIfNoEntry: false })?.isFile() === true;
  if (!isBegun || (await complete(read, file, partial)) === undefined) {
    await rm(partial, { force: true });
    await append(read(), file, partial);
  }
  await rename(partial, path);
  return { path, isNew: true };
}

/**
 * Copies what this computer lacks of the file. A copy from which the file has only grown is extended. Any other file at
 * `path` may be the only copy of an earlier recording, so the new one gets a number, as in `run.1.log`. With
 * `isThorough`, an equal size and time do not count as proof.
 */
export async function update(read: ReadFile, file: FileEntry, path: string, isThorough: boolean): Promise<LocalCopy> {
  const { dir, name, ext } = parse(path);
  for (let number = 0; ; number += 1) {
    const candidate = number === 0 ? path : join(dir, `${name}.${String(number)}${ext}`);
    const status = lstatSync(candidate, { throwIfNoEntry: false });
    if (status === undefined) return download(read, file, candidate);
    if (!isThorough && looksSame(candidate, file)) return { path: candidate, isNew: false };
    const added = status.isFile() ? await complete(read, file, candidate) : undefined;
    if (added !== undefined) return { path: candidate, isNew: added > 0 };
  }
}

/** Appends the rest of the file, and returns its length. Undefined if the file does not begin with the copy. */
async function complete(read: ReadFile, file: FileEntry, path: string): Promise<number | undefined> {
  try {
    return await append(read(await startOf(path)), file, path);
  } catch (error) {
    if (isFault(error, ERROR_CODE.volumeFileDiffers)) return undefined;
    throw error;
  }
}

async function append(pieces: AsyncIterable<Uint8Array>, file: FileEntry, path: string): Promise<number> {
  const handle = await open(path, 'a', (file.mode & 0o777) | 0o600);
  let bytes = 0;
  try {
    for await (const piece of pieces) {
      await handle.writeFile(piece);
      bytes += piece.length;
    }
    await handle.sync();
  } finally {
    await handle.close();
  }
  await setTime(path, file.modifiedAt);
  return bytes;
}
