/** Cuts a tar archive where its content says, so that a changed or inserted file changes only the chunks around it. */
const BLOCK_BYTES = 512;
const CHUNK_BYTES_MIN = 1024 * 1024;
const CHUNK_BYTES_MAX = 8 * CHUNK_BYTES_MIN;
/** One block in 2,048 ends a chunk, which gives 2 MiB on average. */
const BOUNDARY_BITS = 11;
const SAMPLED_OFFSETS = [0, 148, 256, 508];
/** The headers of a file this large get a chunk of their own, because every write changes their date. */
const LARGE_FILE_BYTES = 4 * CHUNK_BYTES_MAX;
/** With the extended header before it. */
const HEADER_BYTES = 4 * BLOCK_BYTES;
const HEADER = { size: 124, sizeEnd: 136, magic: 257 } as const;
const MAGIC = Buffer.from('ustar').readInt32LE();

/** Each chunk is valid until the next is requested. Files in an archive start at block boundaries, so no rolling hash is needed. */
export async function* chunksOf(archive: AsyncIterable<Uint8Array> | Iterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  const buffer = Buffer.allocUnsafe(CHUNK_BYTES_MAX);
  let length = 0;
  let end = BLOCK_BYTES;
  for await (const piece of archive)
    for (let at = 0; at < piece.length;) {
      const part = piece.subarray(at, at + CHUNK_BYTES_MAX - length);
      buffer.set(part, length);
      at = at + part.length;
      length = length + part.length;
      for (; end <= length; end += BLOCK_BYTES) {
        const isHeader = isHeaderOfLargeFile(buffer, end - BLOCK_BYTES);
        const isEnd = end === CHUNK_BYTES_MAX || (end >= CHUNK_BYTES_MIN && isBoundary(buffer, end - BLOCK_BYTES));
        if (!isHeader && !isEnd) continue;
        const start = isHeader ? Math.max(0, end - HEADER_BYTES) : 0;
        if (start > 0) yield buffer.subarray(0, start);
        yield buffer.subarray(start, end);
        buffer.copyWithin(0, end, length);
        length -= end;
        end = 0;
      }
    }
  if (length > 0) yield buffer.subarray(0, length);
}

function isHeaderOfLargeFile(buffer: Buffer, block: number): boolean {
  if (buffer.readInt32LE(block + HEADER.magic) !== MAGIC) return false;
  return Number.parseInt(buffer.toString('latin1', block + HEADER.size, block + HEADER.sizeEnd), 8) >= LARGE_FILE_BYTES;
}

function isBoundary(buffer: Buffer, block: number): boolean {
  let hash = 1;
  for (const offset of SAMPLED_OFFSETS)
    hash = Math.imul(hash ^ (hash >>> 15) ^ buffer.readInt32LE(block + offset), 0x9e_37_79_b1);
  return hash >>> (32 - BOUNDARY_BITS) === 0;
}
