/** Compares a local file with an object's ETag: the MD5 of the content, or of the MD5s of its parts followed by their number. */
import { createHash, hash } from 'node:crypto';
import { lstat, open, readlink } from 'node:fs/promises';
import type { ObjectInfo } from './public/object-info.ts';
import { OBJECT_LIMITS } from './public/limits.ts';

/**
 * The part sizes to try, because an ETag does not state its own: the defaults of `store put`, the AWS CLI, rclone,
 * s3cmd and MinIO's clients.
 */
const PART_SIZES = [OBJECT_LIMITS.partBytes, ...[8, 5, 15, 16].map((mebibytes) => mebibytes * 2 ** 20)];

/**
 * Whether a local file matches an ETag. It is wrongly false for equal content that was uploaded in parts of an unusual
 * size.
 */
export async function hasContentOf(path: Buffer, { etag, size }: Pick<ObjectInfo, 'etag' | 'size'>): Promise<boolean> {
  const stats = await lstat(path);
  if (stats.size !== size) return false;
  if (stats.isSymbolicLink()) return hash('md5', await readlink(path, 'buffer')) === etag;
  const [digest, count] = etag.split('-');
  if (count === undefined) return (await md5Of(path)).toString('hex') === digest;
  for (const partSize of count === '1'
    ? [size]
    : PART_SIZES.filter((each) => Math.ceil(size / each) === Number(count))) {
    const parts: Buffer[] = [];
    for (let start = 0; start < size; start += partSize)
      parts.push(await md5Of(path, { start, end: start + partSize - 1 }));
    if (hash('md5', Buffer.concat(parts)) === digest) return true;
  }
  return false;
}

async function md5Of(path: Buffer, range?: { readonly start: number; readonly end: number }): Promise<Buffer> {
  const md5 = createHash('md5');
  for await (const piece of (await open(path)).createReadStream(range)) md5.update(piece as Buffer);
  return md5.digest();
}
