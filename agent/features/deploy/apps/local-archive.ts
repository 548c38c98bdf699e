/** A file or folder of this computer as a tar archive, and back. */
import { createReadStream, createWriteStream } from 'node:fs';
import { lstat, mkdir, readdir, readlink, rename, rm, stat } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { extract, type Extract, pack } from 'tar-stream';

/** The archive's top entry is `name`. Links inside a folder stay links. */
export function packPath(root: string, name: string): AsyncIterable<Uint8Array> {
  const archive = pack();
  const add = async (path: string): Promise<void> => {
    const full = join(root, path);
    const status = await (path === '' ? stat(full) : lstat(full));
    const header = { name: join(name, path), mode: status.mode & 0o777, mtime: status.mtime };
    if (status.isFile()) await pipeline(createReadStream(full), archive.entry({ ...header, size: status.size }));
    else if (status.isSymbolicLink()) archive.entry({ ...header, type: 'symlink', linkname: await readlink(full) });
    else if (status.isDirectory()) {
      archive.entry({ ...header, type: 'directory' });
      for (const entry of await readdir(full)) await add(join(path, entry));
    } else throw new Error(`${full} is a socket, pipe or device`);
  };
  add('').then(
    () => archive.finalize(),
    (error: Error) => archive.destroy(error),
  );
  return archive as AsyncIterable<Uint8Array>;
}

function entriesOf(archive: AsyncIterable<Uint8Array>): Extract {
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
 * The archive's top entry becomes `target`. A container chose its contents, so only files and folders are created, and
 * nothing outside `target`. Returns the other entries.
 */
export async function unpackTo(target: string, archive: AsyncIterable<Uint8Array>): Promise<readonly string[]> {
  const skipped: string[] = [];
  for await (const entry of entriesOf(archive)) {
    const { name, type, mode } = entry.header;
    const [, ...parts] = name.split('/').filter(Boolean);
    const path = join(target, ...parts);
    if (parts.includes('..') || (type !== 'file' && type !== 'directory')) skipped.push(name);
    else if (type === 'directory') await mkdir(path, { recursive: true, mode: (mode & 0o777) | 0o700 });
    else await replaceWith(path, entry as AsyncIterable<Uint8Array>, mode & 0o777);
    entry.resume();
  }
  return skipped;
}

async function replaceWith(path: string, content: AsyncIterable<Uint8Array>, mode: number): Promise<void> {
  const partial = join(dirname(path), `.robonet-${String(process.pid)}`);
  try {
    await pipeline(content, createWriteStream(partial, { mode, flags: 'wx' }));
    await rename(partial, path);
  } finally {
    await rm(partial, { force: true });
  }
}
