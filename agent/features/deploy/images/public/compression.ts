/** Recognizes and undoes the compression of archives and layers. */
import { pipeline } from 'node:stream';
import { createGunzip, createZstdDecompress, type ZstdDecompress } from 'node:zlib';
import { extract } from 'tar-stream';
import { IMAGE_LIMITS as LIMITS } from './limits.ts';
import { Fault } from '#core/errors/fault.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { formatBytes } from '#core/terminal/size.ts';
import { errors } from './errors.ts';
import type { Descriptor } from './manifests.ts';

export type Bytes = AsyncIterable<Uint8Array>;

/** The formats of `docker load`, by their first bytes. */
const MAGIC = { gzip: '1f8b', zstd: '28b52ffd', xz: 'fd377a58', bzip2: '425a68' };
export const MAGIC_BYTES = 4;
const CHUNK_BYTES = 256 * 1024;
/**
 * The most bytes after a tar entry that are parsed for the next header. Anything beyond is padding, which is slow to
 * parse.
 */
const HEADER_BYTES_MAX = 1024 * 1024;
const SPARSE_SIZE_KEYS = ['GNU.sparse.size', 'GNU.sparse.realsize'];

export function compressionOf(start: Buffer): string | undefined {
  return Object.entries(MAGIC).find(([, magic]) => start.toString('hex', 0, MAGIC_BYTES).startsWith(magic))?.[0];
}

/**
 * Yields the stream's content, decompressed if necessary. `other` handles the formats that Node.js lacks, which the OCI
 * specification does not allow for layers.
 */
export async function* uncompressed(
  stream: Bytes,
  other?: (format: string, input: Bytes) => AsyncGenerator<Uint8Array, void>,
): AsyncGenerator<Uint8Array, void> {
  const chunks = stream[Symbol.asyncIterator]();
  let start = Buffer.alloc(0);
  while (start.length < MAGIC_BYTES) {
    const next = await chunks.next();
    if (next.done === true) break;
    start = Buffer.concat([start, next.value]);
  }
  const whole = (async function* (): AsyncGenerator<Uint8Array, void> {
    try {
      yield start;
      yield* { [Symbol.asyncIterator]: () => chunks };
    } finally {
      await chunks.return?.();
    }
  })();
  const format = compressionOf(start);
  if (format === undefined) return yield* whole;
  if (format === 'zstd') return yield* decompressZstd(whole);
  if (format !== 'gzip') {
    if (other !== undefined) return yield* other(format, whole);
    await chunks.return?.();
    throw new Error(`it is compressed with ${format}, not with gzip or zstd`);
  }
  // A failure destroys the last stream, and so reaches the reader.
  yield* pipeline(whole, createGunzip({ chunkSize: CHUNK_BYTES }), () => undefined) as Bytes;
}

/**
 * Decompresses a zstd stream. Node's decompressor may end after any frame, so a new decompressor continues with the
 * unconsumed bytes.
 */
async function* decompressZstd(input: AsyncGenerator<Uint8Array, void>): AsyncGenerator<Uint8Array, void> {
  const next = async (): Promise<Uint8Array | undefined> => (await input.next()).value ?? undefined;
  const feed = async (decompressor: ZstdDecompress, first: Uint8Array): Promise<Uint8Array | undefined> => {
    for (let chunk: Uint8Array | undefined = first; chunk !== undefined; chunk = await next()) {
      const before = decompressor.bytesWritten;
      await new Promise((resolve) => decompressor.write(chunk, resolve));
      const consumed = decompressor.bytesWritten - before;
      if (consumed < chunk.length) return chunk.subarray(consumed);
    }
    decompressor.end();
    return undefined;
  };
  try {
    let rest = await next();
    while (rest !== undefined) {
      const decompressor = createZstdDecompress({ chunkSize: CHUNK_BYTES });
      const fed = feed(decompressor, rest);
      fed.catch((error: Error) => decompressor.destroy(error));
      yield* decompressor as Bytes;
      rest = await fed;
    }
  } finally {
    await input.return();
  }
}

/**
 * Throws if layers unpack to far more than their download size, which could fill a node's disk. All layers share one
 * allowance above the permitted ratio.
 */
export async function checkExpansion(
  image: string,
  layers: readonly Descriptor[],
  read: (layer: Descriptor) => Bytes,
): Promise<void> {
  let allowance: number = LIMITS.expansionAllowanceBytes;
  for (const layer of layers) {
    const proportionate = layer.size * LIMITS.expansionMax;
    const unpacked = await countUpTo(proportionate + allowance, uncompressed(read(layer))).catch((cause: unknown) => {
      if (cause instanceof Fault) throw cause;
      throw new Fault(errors.invalidContainerImage, `a layer of ${image} cannot be unpacked: ${messageOf(cause)}`, {
        cause,
      });
    });
    allowance -= Math.max(0, unpacked - proportionate);
    if (allowance < 0)
      throw new Fault(
        errors.invalidContainerImage,
        `a layer of ${image} unpacks to more than ${String(LIMITS.expansionMax)} times its size of ${formatBytes(layer.size)}`,
        { next: 'If you trust the image, store it uncompressed: `podman save IMAGE | robonet image push -`.' },
      );
  }
}

/**
 * Returns the unpacked size of a tar stream, and stops reading once it exceeds `bytesMax`. A sparse file counts with
 * its whole size, because Podman writes its holes as zeros.
 */
async function countUpTo(bytesMax: number, tar: Bytes): Promise<number> {
  let bytes = 0;
  let sparseBytes = 0;
  let parseUntil = HEADER_BYTES_MAX;
  // Without a buffer, each write is parsed before the next.
  const options = { allowUnknownFormat: true, highWaterMark: 1 };
  const entries = extract(options).on('entry', (header, content, next) => {
    const { pax } = header as { readonly pax?: Readonly<Record<string, string>> | null };
    parseUntil = bytes + header.size + HEADER_BYTES_MAX;
    sparseBytes += Math.max(0, ...SPARSE_SIZE_KEYS.map((key) => Number(pax?.[key]) || 0));
    content.on('error', () => undefined).resume();
    next();
  });
  // Podman decides whether the archive is valid. After an error, only its bytes count.
  let resume = (): void => undefined;
  for (const event of ['drain', 'error'] as const) entries.on(event, () => resume());
  for await (const chunk of tar) {
    const isParsed = bytes < parseUntil && !entries.destroyed;
    bytes += chunk.length;
    if (isParsed && !entries.write(chunk))
      await new Promise<void>((resolve) => {
        resume = resolve;
      });
    if (bytes + sparseBytes > bytesMax) break;
  }
  return bytes + sparseBytes;
}
