/** Version 2 of restic's repository format, after decryption. All input has been authenticated. Pure. */
import { hash } from 'node:crypto';
import { zstdCompressSync, zstdDecompressSync } from 'node:zlib';
import { SEAL_BYTES } from './repository-key.ts';

export interface PackedBlob {
  readonly id: string;
  readonly type: 'data' | 'tree';
  readonly offset: number;
  readonly length: number;
  /** The blob's length before compression. Absent if the blob is not compressed. */
  readonly uncompressed_length?: number | undefined;
}

export interface Pack {
  readonly id: string;
  readonly blobs: readonly PackedBlob[];
}

export interface TreeNode {
  /** The file name, with Go's string escapes. `nameOf` decodes it. */
  readonly name: string;
  readonly type: 'file' | 'dir' | 'symlink' | 'dev' | 'chardev' | 'fifo' | 'socket';
  /** The permission and type bits, as Go's `FileMode`. */
  readonly mode?: number;
  readonly mtime: string;
  readonly uid: number;
  readonly gid: number;
  readonly inode?: number;
  readonly device_id?: number;
  readonly size?: number;
  readonly links?: number;
  readonly linktarget?: string;
  readonly linktarget_raw?: string;
  readonly extended_attributes?: readonly { readonly name: string; readonly value: string | null }[];
  readonly device?: number;
  readonly content?: readonly string[] | null;
  readonly subtree?: string;
}

/** The size of the field at the end of a pack, which holds the length of the pack's header. */
export const TRAILER_BYTES = 4;
const ID_BYTES = 32;
const COMPRESSED_FILE = 2;
const SLICE_BYTES = 128 * 1024;
const ESCAPES: Readonly<Record<string, string>> = { a: '\x07', b: '\b', f: '\f', n: '\n', r: '\r', t: '\t', v: '\v' };

export const idOf = (content: Uint8Array): string => hash('sha256', content);
export const isId = (name: string): boolean => /^[0-9a-f]{64}$/.test(name);
export const packPath = (id: string): string => `data/${id.slice(0, 2)}/${id}`;
const entryBytes = (isCompressed: boolean): number => ID_BYTES + (isCompressed ? 9 : 5);

/** Returns the JSON of a decrypted index or snapshot file, decompressed if necessary. */
export function jsonOf(file: Buffer): Buffer {
  return file[0] === COMPRESSED_FILE ? zstdDecompressSync(file.subarray(1)) : file;
}

export function indexOf(packs: readonly Pack[]): Buffer {
  return Buffer.concat([Buffer.of(COMPRESSED_FILE), zstdCompressSync(JSON.stringify({ packs }))]);
}

export const packsOf = (index: Buffer): Generator<Pack> => itemsOf(index, 'packs', ']}', '{');
export const nodesOf = (tree: Buffer): Generator<TreeNode> => itemsOf(tree, 'nodes', '}', '{"name":');

/** Parses a document's last array in slices, because 100,000 objects at once would take 100 MB. */
function* itemsOf<Item>(json: Buffer, key: string, itemEnd: string, itemStart: string): Generator<Item> {
  if (json.length <= SLICE_BYTES) {
    yield* (JSON.parse(json.toString()) as Record<string, Item[] | null>)[key] ?? [];
    return;
  }
  const end = json.lastIndexOf(']');
  let start = json.indexOf('[', json.indexOf(`"${key}"`)) + 1;
  for (let cut = start; cut < end;) {
    const found = json.indexOf(`${itemEnd},${itemStart}`, Math.max(cut, start + SLICE_BYTES));
    cut = found < 0 ? end : found + itemEnd.length;
    let items: Item[];
    try {
      items = JSON.parse(`[${json.toString('utf8', start, cut)}]`) as Item[];
    } catch (error) {
      if (cut === end) throw error;
      continue; // the cut is inside an item
    }
    yield* items;
    start = cut + 1;
  }
}

export function sizeOfPack({ blobs }: Pack): number {
  const sizes = blobs.map((blob) => blob.length + entryBytes(blob.uncompressed_length !== undefined));
  return sizes.reduce((sum, size) => sum + size, SEAL_BYTES + TRAILER_BYTES);
}

/**
 * Parses the blobs in a pack's decrypted header. Ignores a last entry that is cut off, so `sizeOfPack` then differs
 * from the file's size.
 */
export function blobsOfHeader(header: Buffer): PackedBlob[] {
  const blobs: PackedBlob[] = [];
  for (let at = 0, offset = 0; at < header.length;) {
    const flags = header.readUInt8(at);
    const isCompressed = flags >= 2;
    const end = at + entryBytes(isCompressed);
    if (end > header.length) break;
    const length = header.readUInt32LE(at + 1);
    blobs.push({
      id: header.toString('hex', end - ID_BYTES, end),
      type: flags % 2 === 0 ? 'data' : 'tree',
      offset,
      length,
      uncompressed_length: isCompressed ? header.readUInt32LE(at + 5) : undefined,
    });
    offset += length;
    at = end;
  }
  return blobs;
}

/** Decodes a tree node's escaped name into bytes, because a file name need not be UTF-8. */
export function nameOf({ name }: Pick<TreeNode, 'name'>): Buffer {
  const pieces = name.split(/\\(x[\da-f]{2}|(?:u|U000[\da-f]|U0010)[\da-f]{4}|[abfnrtv"\\])/).map((piece, index) => {
    if (index % 2 === 0) return Buffer.from(piece);
    if (piece.length === 1) return Buffer.from(ESCAPES[piece] ?? piece);
    const code = Number.parseInt(piece.slice(1), 16);
    return piece.startsWith('x') ? Buffer.of(code) : Buffer.from(String.fromCodePoint(code));
  });
  return Buffer.concat(pieces);
}

/** Whether the name is a single path component. Any other name could put a file outside its folder. */
export function isPlainName(name: Buffer): boolean {
  return !name.includes('/') && !name.includes(0) && !['', '.', '..'].includes(name.toString());
}
