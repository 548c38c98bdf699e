/** The files of a fake volume as a real tar archive. */
import { extract, pack } from 'tar-stream';

export type Files = ReadonlyMap<string, string>;

const END_MARKER = Buffer.alloc(1_024);

/** Copies each piece, because its sender may reuse it. */
export async function bytesOf(input: AsyncIterable<Uint8Array>): Promise<Buffer> {
  return Buffer.concat(await Array.fromAsync(input, (piece) => Buffer.from(piece)));
}

export function archiveOf(files: Files): Promise<Buffer> {
  const archive = pack();
  const mtime = new Date(0);
  archive.entry({ name: './', type: 'directory', mtime });
  for (const path of [...files.keys()].sort()) archive.entry({ name: `./${path}`, mtime }, files.get(path));
  archive.finalize();
  return bytesOf(archive);
}

export async function filesOf(archive: Buffer): Promise<Files> {
  if (archive.every((byte) => byte === 0)) throw new Error('it is empty');
  if (!archive.subarray(-END_MARKER.length).equals(END_MARKER)) throw new Error('it is incomplete');
  const entries = extract();
  entries.end(archive);
  const files = new Map<string, string>();
  for await (const entry of entries) {
    const content = await bytesOf(entry);
    if (entry.header.type === 'file') files.set(entry.header.name.replace(/^\.\//, ''), content.toString());
  }
  return files;
}
