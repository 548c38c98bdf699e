/** The algorithms of the `x-amz-checksum-*` headers. */
import { createHash } from 'node:crypto';
import { crc32 } from 'node:zlib';

export interface Checksum {
  update(data: Uint8Array): unknown;
  digest(): Buffer;
}

export const CHECKSUMS: ReadonlyMap<string, () => Checksum> = new Map<string, () => Checksum>([
  ['x-amz-checksum-crc32', nativeCrc32],
  ['x-amz-checksum-crc32c', reflectedCrc(0x82f63b78n, 4)],
  ['x-amz-checksum-crc64nvme', reflectedCrc(0x9a6c9329ac4bc9b5n, 8)],
  ['x-amz-checksum-sha1', () => createHash('sha1')],
  ['x-amz-checksum-sha256', () => createHash('sha256')],
]);

function nativeCrc32(): Checksum {
  let value = 0;
  return { update: (data) => (value = crc32(data, value)), digest: () => bigEndian(0, value).subarray(4) };
}

/** Node has no such CRCs. The register is kept in two 32-bit halves, because BigInt is slow. */
function reflectedCrc(polynomial: bigint, bytes: 4 | 8): () => Checksum {
  const [highs, lows] = [new Int32Array(256), new Int32Array(256)];
  for (let index = 0; index < 256; index += 1) {
    let entry = BigInt(index);
    for (let bit = 0; bit < 8; bit += 1) entry = (entry >> 1n) ^ ((entry & 1n) * polynomial);
    [highs[index], lows[index]] = [Number(entry >> 32n), Number(entry & 0xffffffffn)];
  }
  return () => {
    let register: readonly [number, number] = [bytes === 8 ? -1 : 0, -1];
    return {
      update: (data) => {
        let [high, low] = register;
        for (let at = 0; at < data.length; at += 1) {
          const index = (low ^ (data[at] ?? 0)) & 0xff;
          low = ((low >>> 8) | (high << 24)) ^ (lows[index] ?? 0);
          high = (high >>> 8) ^ (highs[index] ?? 0);
        }
        register = [high, low];
      },
      digest: () => bigEndian(~register[0], ~register[1]).subarray(8 - bytes),
    };
  };
}

function bigEndian(high: number, low: number): Buffer {
  const bytes = Buffer.alloc(8);
  bytes.writeUInt32BE(high >>> 0, 0);
  bytes.writeUInt32BE(low >>> 0, 4);
  return bytes;
}
