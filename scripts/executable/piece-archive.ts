/**
 * The program's pieces, appended to the executable. As SEA assets they would be mapped, and looking one up would make all of them resident;
 * start.ts reads only those that it runs.
 */
import { constants, zstdCompressSync } from 'node:zlib';

/** The first line of a piece whose code cache holds all of its functions. Any other cache holds only the top level. */
export const EAGER_MARK = '// eager\n';

/**
 * A piece of this size is stored compressed, unless it has the eager mark. Smaller ones gain too little, and would make
 * the compressed executable that nodes download larger.
 */
const COMPRESSED_FROM_BYTES = 16 * 1024;
const COMPRESSION = { params: { [constants.ZSTD_c_compressionLevel]: 12 } };

/**
 * Locates each piece of the program by `./name`, in bytes. A piece is its text followed by its code cache, and is
 * compressed with zstd if it is stored in fewer bytes than those two have.
 */
export type PieceIndex = Readonly<
  Record<string, readonly [distanceFromEnd: number, stored: number, text: number, cache: number]>
>;

export function archivePieces(
  pieces: ReadonlyMap<string, string>,
  caches: ReadonlyMap<string, Buffer>,
): { archive: Buffer; index: PieceIndex } {
  const entries = [...pieces].map(([name, code]) => {
    const text = Buffer.from(code);
    const cache = caches.get(name) ?? Buffer.alloc(0);
    const plain = Buffer.concat([text, cache]);
    const isWorthCompressing = plain.length >= COMPRESSED_FROM_BYTES && !code.startsWith(EAGER_MARK);
    const compressed = isWorthCompressing ? zstdCompressSync(plain, COMPRESSION) : plain;
    return { name, text, cache, stored: compressed.length < plain.length ? compressed : plain };
  });
  const archive = Buffer.concat(entries.map(({ stored }) => stored));
  const index: Record<string, PieceIndex[string]> = {};
  let distance = archive.length;
  for (const { name, text, cache, stored } of entries) {
    index[`./${name}`] = [distance, stored.length, text.length, cache.length];
    distance -= stored.length;
  }
  return { archive, index };
}
