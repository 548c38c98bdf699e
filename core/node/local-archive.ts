/** Packs a local file or folder into a tar archive, and unpacks such archives. */
import { closeSync, createReadStream, openSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { lstat, mkdir, readdir, readlink, stat } from 'node:fs/promises';
import { dirname, join, posix } from 'node:path';
import { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { extract, type Extract, pack } from 'tar-stream';
import { escapesFolder, portableMode, portablePath } from './portable-path.ts';

interface PackOptions {
  readonly mapMode?: (mode: number) => number;
}

/**
 * Packs a file or folder as a tar stream whose top entry is `name`. Symbolic links inside a folder are stored as links.
 */
export function packPath(root: string, name: string, { mapMode }: PackOptions = {}): AsyncIterable<Uint8Array> {
  const archive = pack();
  const add = async (path: string): Promise<void> => {
    const full = join(root, path);
    const status = await (path === '' ? stat(full) : lstat(full));
    const mode = portableMode(status);
    const header = { name: posix.join(name, path), mode: mapMode?.(mode) ?? mode, mtime: status.mtime };
    if (status.isFile()) {
      await pipeline(createReadStream(full), archive.entry({ ...header, size: status.size }));
      if ((await stat(full)).mtimeMs !== status.mtimeMs) throw new Error(`${full} changed while it was read`);
    } else if (status.isSymbolicLink())
      archive.entry({ ...header, type: 'symlink', linkname: portablePath(await readlink(full)) });
    else if (status.isDirectory()) {
      archive.entry({ ...header, type: 'directory' });
      for (const entry of await readdir(full)) await add(posix.join(path, entry));
    } else throw new Error(`${full} is a socket, pipe or device`);
  };
  add('').then(
    () => archive.finalize(),
    (error: Error) => archive.destroy(error),
  );
  return archive as AsyncIterable<Uint8Array>;
}

export function entriesOf(archive: AsyncIterable<Uint8Array>): Extract {
  const entries = extract();
  // Reading the entries throws the same error.
  pipeline(Readable.from(archive), entries).catch(() => undefined);
  return entries;
}

export async function isFolderArchive(archive: AsyncIterable<Uint8Array>): Promise<boolean> {
  for await (const { header } of entriesOf(archive)) return header.type === 'directory';
  return false;
}

/**
 * Unpacks a tar archive, with `target` in place of the first `stripped` parts of each name. The archive comes from a
 * container and is untrusted, so only files and folders are created, and nothing outside `target`. Returns the names of
 * the skipped entries.
 */
export async function unpackTo(
  target: string,
  archive: AsyncIterable<Uint8Array>,
  stripped = 1,
  onFile?: (path: string) => void,
): Promise<readonly string[]> {
  const skipped: string[] = [];
  for await (const entry of entriesOf(archive)) {
    const { name, type, mode } = entry.header;
    const parts = name.split('/').filter(Boolean).slice(stripped);
    const isPlain = (type === 'file' || type === 'directory') && !name.includes('/GNUSparseFile.');
    const path = join(target, ...parts);
    if (parts.some(escapesFolder) || !isPlain) skipped.push(name);
    else if (type === 'directory') await mkdir(path, { recursive: true, mode: (mode & 0o777) | 0o700 });
    else {
      await replaceWith(path, entry as AsyncIterable<Uint8Array>, mode & 0o777);
      onFile?.(path);
    }
    entry.resume();
  }
  return skipped;
}

/** Uses synchronous calls, because for a small file the thread pool's round trips take longer than the calls. */
async function replaceWith(path: string, content: AsyncIterable<Uint8Array>, mode: number): Promise<void> {
  const partial = join(dirname(path), `.robonet-${String(process.pid)}`);
  try {
    const descriptor = openSync(partial, 'wx', mode);
    try {
      for await (const piece of content) writeFileSync(descriptor, piece);
    } finally {
      closeSync(descriptor);
    }
    renameSync(partial, path);
  } catch (error) {
    rmSync(partial, { force: true });
    throw error;
  }
}
