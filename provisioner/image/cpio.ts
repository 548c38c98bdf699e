/** Writes a "newc" cpio archive for an initramfs. All files belong to root and have no timestamps. */
import { dirname } from 'node:path/posix';

export interface Packed {
  readonly bytes: Uint8Array;
  readonly executable: boolean;
}

/** Returns a cpio archive of these files, given by relative path. Each folder's entry precedes its files. */
export function cpioOf(files: ReadonlyMap<string, Packed>): Buffer {
  const paths = new Set<string>();
  for (const file of files.keys()) for (let path = file; path !== '.'; path = dirname(path)) paths.add(path);
  const entries = [...paths].sort().map((path, index) => {
    const file = files.get(path);
    return file === undefined
      ? entry(path, index + 1, 0o40_755)
      : entry(path, index + 1, file.executable ? 0o100_755 : 0o100_644, file.bytes);
  });
  return Buffer.concat([...entries, entry('TRAILER!!!', 0, 0)]);
}

/** Pads the bytes with zeros to a multiple of four, as cpio requires before the next part. */
export function aligned(bytes: Uint8Array): Buffer {
  return Buffer.concat([bytes, Buffer.alloc(-bytes.length & 3)]);
}

function entry(path: string, inode: number, mode: number, bytes: Uint8Array = new Uint8Array(0)): Buffer {
  const fields = [inode, mode, 0, 0, 1, 0, bytes.length, 0, 0, 0, 0, Buffer.byteLength(path) + 1, 0];
  const head = `070701${fields.map((field) => field.toString(16).padStart(8, '0')).join('')}${path}\0`;
  return Buffer.concat([aligned(Buffer.from(head)), aligned(bytes)]);
}
