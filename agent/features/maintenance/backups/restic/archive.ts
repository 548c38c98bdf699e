/**
 * Writes a restic tree as a pax archive for GNU tar. `restic dump` would lose hard links, holes, devices and named
 * pipes.
 */
import { idOf, isPlainName, nameOf, type TreeNode } from './format.ts';
import { isDamage, type Piece, type Repository, unusable } from './repository.ts';

const BLOCK_BYTES = 512;
/** The ID of the blob that stands for a hole. restic cuts a run of zeros into blobs of its smallest size. */
const ZERO_BLOB = idOf(Buffer.alloc(512 * 1024));
const TYPE_FLAGS = { file: '0', hardLink: '1', symlink: '2', chardev: '3', dev: '4', dir: '5', fifo: '6', pax: 'x' };
/** Pairs of Go's mode bit and tar's mode bit, for setuid, setgid and sticky. */
const MODE_BITS = [
  [1 << 23, 0o4000],
  [1 << 22, 0o2000],
  [1 << 20, 0o1000],
] as const;
const ACL_TAGS: Readonly<Record<number, string>> = { 1: 'user', 2: 'user', 4: 'group', 8: 'group', 16: 'mask' };
const ACL_NO_ID = 0xff_ff_ff_ff;
/** The largest size that fits the tar header's size field. The extended header has the true size of a larger file. */
const SIZE_MAX = 8 ** 11 - 1;

type Records = Record<string, Buffer | string | number>;

interface Member {
  readonly type: keyof typeof TYPE_FLAGS;
  readonly records?: Records;
  readonly size?: number;
  readonly pieces?: readonly Piece[];
}

const paddingOf = (length: number): Buffer => Buffer.alloc(-length & (BLOCK_BYTES - 1));

export const END_OF_ARCHIVE: Uint8Array = Buffer.alloc(2 * BLOCK_BYTES);

/** A file or folder, with its path in the archive. */
export interface Item {
  readonly node: TreeNode;
  readonly path: Buffer;
}

/** Yields a tree as a tar archive whose top entry is called `name`. */
export async function* archiveOf(repository: Repository, top: TreeNode, name: string): AsyncGenerator<Uint8Array> {
  yield* repository.content(membersOf(repository, { node: top, path: Buffer.from(name) }));
  yield Buffer.from(END_OF_ARCHIVE);
}

/**
 * Yields the tar headers and blob IDs of a tree. With `onSkipped`, a file whose blobs are unknown is left out, and a
 * folder whose listing is damaged stays empty; without it, both throw.
 */
export function membersOf(repository: Repository, top: Item, onSkipped?: (item: Item) => void): AsyncIterable<Piece> {
  const linked = new Map<string, string>();
  async function memberOf({ node, path }: Item, type: Member['type']): Promise<Member> {
    const { linktarget = '', linktarget_raw: raw, links = 1 } = node;
    if (type === 'symlink') return { type, records: { linkpath: raw ? Buffer.from(raw, 'base64') : linktarget } };
    if (type !== 'file') return { type };
    if (links <= 1) return fileOf(repository, node.content ?? [], path);
    // The identity includes the content, because JSON rounds a large inode number.
    const identity = idOf(Buffer.from([node.device_id, node.inode, node.mtime, node.content].join()));
    const first = linked.get(identity);
    if (first !== undefined) return { type: 'hardLink', records: { linkpath: Buffer.from(first, 'latin1') } };
    const file = await fileOf(repository, node.content ?? [], path);
    linked.set(identity, path.toString('latin1'));
    return file;
  }
  async function* piecesOf(item: Item): AsyncGenerator<Piece> {
    const { node, path } = item;
    if (node.type === 'socket') return;
    const skip = (error: unknown): undefined => {
      if (onSkipped === undefined || item === top || !isDamage(error)) throw error;
      onSkipped(item);
    };
    const member = await memberOf(item, node.type).catch(skip);
    if (member === undefined) return;
    const { type, records, size = 0, pieces = [] } = member;
    const extended = encodeRecords({ path, ...(size > SIZE_MAX && { size }), ...recordsOf(node), ...records });
    yield* [headerOf('pax', extended.length, node, path), extended, paddingOf(extended.length)];
    yield* [headerOf(type, size, node, path), ...pieces, paddingOf(size)];
    if (node.subtree === undefined) return;
    for (const child of (await repository.nodes(node.subtree).catch(skip)) ?? []) yield* piecesOf(childOf(item, child));
  }
  return piecesOf(top);
}

export function childOf({ path }: Item, node: TreeNode): Item {
  const name = nameOf(node);
  if (!isPlainName(name)) throw unusable('a file in the backup has an invalid name');
  return { node, path: Buffer.concat([path, Buffer.from('/'), name]) };
}

/**
 * Returns the archive entry of a regular file. A file with holes uses GNU's sparse format 1.0, whose regions begin and
 * end at whole blocks.
 */
async function fileOf(repository: Repository, blobs: readonly string[], path: Buffer): Promise<Member> {
  const pieces: Piece[] = [];
  const regions: [offset: number, length: number][] = [];
  let start = 0;
  let position = 0;
  for (const [index, blob] of blobs.entries()) {
    if (blob !== ZERO_BLOB) pieces.push(blob);
    else if (blobs[index - 1] !== ZERO_BLOB) {
      pieces.push(paddingOf(position));
      regions.push([start, position + paddingOf(position).length - start]);
    }
    position += await repository.lengthOf(blob);
    if (blob === ZERO_BLOB && blobs[index + 1] !== ZERO_BLOB) {
      start = position - (position % BLOCK_BYTES);
      pieces.push(Buffer.alloc(position - start));
    }
  }
  if (regions.length === 0) return { type: 'file', size: position, pieces };
  regions.push([start, position - start]);
  const map = Buffer.from(`${regions.length}\n${regions.flat().join('\n')}\n`);
  return {
    type: 'file',
    records: { 'GNU.sparse.major': 1, 'GNU.sparse.minor': 0, 'GNU.sparse.name': path, 'GNU.sparse.realsize': position },
    size: regions.reduce((sum, [, length]) => sum + length, map.length + paddingOf(map.length).length),
    pieces: [map, paddingOf(map.length), ...pieces],
  };
}

function recordsOf({ uid, gid, mtime, extended_attributes: attributes = [] }: TreeNode): Records {
  const seconds = Math.floor(Date.parse(mtime) / 1_000);
  const fraction = seconds < 0 ? '' : (/\.\d+/.exec(mtime)?.[0] ?? '');
  const records: Records = { uid, gid, mtime: `${seconds}${fraction}` };
  for (const { name, value } of attributes) {
    const bytes = Buffer.from(value ?? '', 'base64');
    const acl = /^system\.posix_acl_(access|default)$/.exec(name)?.[1];
    if (acl === undefined) records[`SCHILY.xattr.${name.replaceAll(/[%=]/g, encodeURIComponent)}`] = bytes;
    else records[`SCHILY.acl.${acl}`] = aclText(bytes);
  }
  return records;
}

/**
 * Converts a POSIX ACL from the kernel's binary form to text. That form is a version, and for each entry a tag, the
 * permissions and an ID.
 */
function aclText(acl: Buffer): string {
  let text = '';
  for (let at = 4; at + 8 <= acl.length; at += 8) {
    const allowed = acl.readUInt16LE(at + 2);
    const id = acl.readUInt32LE(at + 4);
    const permissions = ['r', 'w', 'x'].map((letter, index) => ((allowed & (4 >> index)) === 0 ? '-' : letter));
    text += `${ACL_TAGS[acl.readUInt16LE(at)] ?? 'other'}:${id === ACL_NO_ID ? '' : id}:${permissions.join('')}\n`;
  }
  return text;
}

/** Encodes the records of a pax extended header. The length of a record includes its own digits. */
function encodeRecords(records: Records): Buffer {
  const lines = Object.entries(records).flatMap(([key, value]) => {
    const bytes = Buffer.isBuffer(value) ? value : Buffer.from(String(value));
    const rest = Buffer.byteLength(` ${key}=\n`) + bytes.length;
    const length = rest + String(rest + String(rest).length).length;
    return [Buffer.from(`${length} ${key}=`), bytes, Buffer.from('\n')];
  });
  return Buffer.concat(lines);
}

function headerOf(type: Member['type'], size: number, { mode = 0, device = 0 }: TreeNode, path: Buffer): Buffer {
  const header = Buffer.alloc(BLOCK_BYTES);
  const writeOctal = (at: number, digits: number, value: number): number =>
    header.write(value.toString(8).padStart(digits, '0'), at);
  const permissions = MODE_BITS.reduce((bits, [go, tar]) => ((mode & go) === 0 ? bits : bits | tar), mode & 0o777);
  path.copy(header, 0, 0, 100);
  writeOctal(100, 7, permissions);
  writeOctal(124, 11, Math.min(size, SIZE_MAX));
  // The checksum counts as spaces. Some readers ignore `linkpath` unless the header has a link's name too.
  header.write(`        ${TYPE_FLAGS[type]}${type === 'symlink' || type === 'hardLink' ? '-' : ''}`, 148);
  header.write('ustar\x0000', 257);
  writeOctal(329, 7, (device >>> 8) & 0xf_ff);
  writeOctal(337, 7, (device & 0xff) | ((device >>> 12) & 0xf_ff_00));
  const checksum = header.reduce((sum, byte) => sum + byte, 0);
  writeOctal(148, 7, checksum);
  return header;
}
