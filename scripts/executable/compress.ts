import { hash } from 'node:crypto';
import { mkdir, readdir, readFile, rename, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { constants, crc32, deflateRaw, zstdCompress } from 'node:zlib';

const GZIP_BLOCK_BYTES = 2 ** 20;
const ZSTD_BLOCK_BYTES = 2 ** 23;
/** A gzip header without a file name or time, so that the output depends only on the content. */
const GZIP_HEADER = Buffer.from('1f8b0800000000000003', 'hex');
const FINAL_EMPTY_BLOCK = Buffer.from('0300', 'hex');

/** Compresses `data` in independent blocks. Most of an executable is the unchanged Node base, so the blocks of the previous build are reused from `cache`. */
export async function compressBlocks(
  data: Buffer,
  blockBytes: number,
  cache: string,
  compress: (block: Buffer) => Promise<Buffer>,
): Promise<Buffer[]> {
  await mkdir(cache, { recursive: true });
  const cached = new Set(await readdir(cache));
  const unused = new Set(cached);
  const blocks = await Promise.all(
    Array.from({ length: Math.ceil(data.length / blockBytes) }, async (_, index) => {
      const block = data.subarray(index * blockBytes, (index + 1) * blockBytes);
      const name = `${index}-${hash('sha256', block)}`;
      const path = join(cache, name);
      unused.delete(name);
      if (cached.has(name)) return await readFile(path);
      const packed = await compress(block);
      await writeFile(`${path}.part-${process.pid}`, packed);
      await rename(`${path}.part-${process.pid}`, path);
      return packed;
    }),
  );
  for (const name of unused) await rm(join(cache, name), { force: true });
  return blocks;
}

/**
 * Compresses `data` to an ordinary single-member gzip file, as `pigz --independent` writes it, reusing unchanged blocks
 * from `cache`. The default level is within 1 % of level 9 at a fifth of its time.
 */
export async function gzipIncrementally(data: Buffer, cache: string): Promise<Buffer> {
  const blocks = await compressBlocks(data, GZIP_BLOCK_BYTES, cache, (block) =>
    promisify(deflateRaw)(block, { finishFlush: constants.Z_SYNC_FLUSH }),
  );
  const trailer = Buffer.alloc(8);
  trailer.writeUInt32LE(crc32(data), 0);
  trailer.writeUInt32LE(data.length, 4);
  return Buffer.concat([GZIP_HEADER, ...blocks, FINAL_EMPTY_BLOCK, trailer]);
}

/**
 * Compresses `data` to concatenated zstd frames, reusing unchanged blocks from `cache`. `zstd -d` unpacks them as one
 * file with a window of at most 8 MiB.
 */
export async function zstdIncrementally(data: Buffer, level: number, cache: string): Promise<Buffer> {
  const params = { [constants.ZSTD_c_compressionLevel]: level };
  return Buffer.concat(
    await compressBlocks(data, ZSTD_BLOCK_BYTES, cache, (block) => promisify(zstdCompress)(block, { params })),
  );
}
