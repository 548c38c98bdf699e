/** Content-defined chunking of a tar archive, so that a changed or inserted file changes only the chunks around it. */
const BLOCK_BYTES = 512;
const CHUNK_BYTES_MIN = 1024 * 1024;
const CHUNK_BYTES_MAX = 8 * CHUNK_BYTES_MIN;
/** One block in 2,048 ends a chunk, which gives 2 MiB on average. */
const BOUNDARY_BITS = 11;
const SAMPLED_OFFSETS = [0, 148, 256, 508];

/**
 * Splits a tar archive into chunks. Each chunk is valid only until the next is requested. Files in an archive start at
 * block boundaries, so no rolling hash is needed.
 */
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
        const isEnd = end === CHUNK_BYTES_MAX || (end >= CHUNK_BYTES_MIN && isBoundary(buffer, end - BLOCK_BYTES));
        if (!isEnd) continue;
        yield buffer.subarray(0, end);
        buffer.copyWithin(0, end, length);
        length -= end;
        end = 0;
      }
    }
  if (length > 0) yield buffer.subarray(0, length);
}

function isBoundary(buffer: Buffer, block: number): boolean {
  let hash = 1;
  for (const offset of SAMPLED_OFFSETS)
    hash = Math.imul(hash ^ (hash >>> 15) ^ buffer.readInt32LE(block + offset), 0x9e_37_79_b1);
  return hash >>> (32 - BOUNDARY_BITS) === 0;
}
