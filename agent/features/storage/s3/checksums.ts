/** The algorithms of the `x-amz-checksum-*` headers. */
import { createHash } from 'node:crypto';
import { crc32 } from 'node:zlib';
import type { StoredChecksum } from './attributes.ts';
import { notImplemented, S3Error } from './public/s3-error.ts';
import type { Fields } from './xml.ts';

const PREFIX = 'x-amz-checksum-';
/** The CRC polynomials, in bit-reflected form. */
const POLYNOMIALS = { crc32: 0xedb88320n, crc32c: 0x82f63b78n, crc64nvme: 0x9a6c9329ac4bc9b5n };

interface Checksum {
  update(data: Uint8Array): unknown;
  digest(): Buffer;
}

export const CHECKSUMS: ReadonlyMap<string, () => Checksum> = new Map<string, () => Checksum>([
  ['x-amz-checksum-crc32', nativeCrc32],
  ['x-amz-checksum-crc32c', reflectedCrc(POLYNOMIALS.crc32c, 4)],
  ['x-amz-checksum-crc64nvme', reflectedCrc(POLYNOMIALS.crc64nvme, 8)],
  ['x-amz-checksum-sha1', () => createHash('sha1')],
  ['x-amz-checksum-sha256', () => createHash('sha256')],
  ['x-amz-checksum-sha512', () => createHash('sha512')],
  ['x-amz-checksum-md5', () => createHash('md5')],
]);

export const isCrc = (algorithm: string): algorithm is keyof typeof POLYNOMIALS =>
  Object.hasOwn(POLYNOMIALS, algorithm);
export const checksumType = ({ isComposite }: StoredChecksum): string => (isComposite ? 'COMPOSITE' : 'FULL_OBJECT');
export const checksumElement = (algorithm: string): string => `Checksum${algorithm.toUpperCase()}`;

export function checksumHeaders(checksum: StoredChecksum | undefined): Record<string, string> {
  return checksum === undefined
    ? {}
    : { [PREFIX + checksum.algorithm]: checksum.value, [`${PREFIX}type`]: checksumType(checksum) };
}

export function checksumFields(checksum: StoredChecksum | undefined): Fields {
  return checksum === undefined
    ? {}
    : { [checksumElement(checksum.algorithm)]: checksum.value, ChecksumType: checksumType(checksum) };
}

/** The algorithm that `x-amz-checksum-algorithm` asks for, in lower case. */
export function askedAlgorithm(headers: ReadonlyMap<string, string>): string | undefined {
  const algorithm = headers.get(`${PREFIX}algorithm`)?.toLowerCase();
  if (algorithm !== undefined && !CHECKSUMS.has(PREFIX + algorithm)) throw notImplemented(`the checksum ${algorithm}`);
  return algorithm;
}

/** The checksum that a header states. */
export function statedChecksum(headers: ReadonlyMap<string, string>): Omit<StoredChecksum, 'isComposite'> | undefined {
  return [...CHECKSUMS.keys()].flatMap((name) =>
    headers.has(name) ? { algorithm: name.slice(PREFIX.length), value: headers.get(name) ?? '' } : [],
  )[0];
}

/** Computes the checksums that a request states in a header or trailer, and the one that is to be stored. */
export class BodyChecksum {
  /** The checksum to store with the object. Undefined until `verify` has set it. */
  result: StoredChecksum | undefined;
  readonly #headers: ReadonlyMap<string, string>;
  readonly #sums: readonly { readonly name: string; readonly isStated: boolean; readonly sum: Checksum }[];
  readonly #wanted: string | undefined;

  constructor(headers: ReadonlyMap<string, string>, wanted?: string) {
    const trailer = headers.get('x-amz-trailer')?.toLowerCase();
    if (trailer !== undefined && !CHECKSUMS.has(trailer)) throw notImplemented(`the trailer ${trailer}`);
    this.#headers = headers;
    this.#wanted = wanted;
    this.#sums = [...CHECKSUMS].flatMap(([name, create]) => {
      const isStated = name === trailer || headers.has(name);
      return isStated || name === PREFIX + (wanted ?? '') ? { name, isStated, sum: create() } : [];
    });
  }

  update(data: Uint8Array): void {
    for (const { sum } of this.#sums) sum.update(data);
  }

  verify(trailers?: ReadonlyMap<string, string>): void {
    for (const { name, isStated, sum } of this.#sums) {
      const algorithm = name.slice(PREFIX.length);
      const value = sum.digest().toString('base64');
      if (isStated && value !== (trailers?.get(name) ?? this.#headers.get(name)))
        throw new S3Error('BadDigest', `The body does not match ${name}.`);
      if (algorithm === (this.#wanted ?? algorithm)) this.result = { algorithm, isComposite: false, value };
    }
  }

  /** Passes a body through, and verifies it at its end. */
  async *of(body: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
    for await (const piece of body) {
      this.update(piece);
      yield piece;
    }
    this.verify();
  }
}

/** The checksum of a multipart object: that of the parts' checksums if composite, otherwise the CRC of all its bytes. */
export function joinChecksums(
  { algorithm, isComposite }: Omit<StoredChecksum, 'value'>,
  parts: readonly { readonly value: string; readonly size: number }[],
): string {
  const digests = parts.map(({ value }) => Buffer.from(value, 'base64'));
  if (isComposite || !isCrc(algorithm)) {
    const sum = CHECKSUMS.get(PREFIX + algorithm)?.();
    sum?.update(Buffer.concat(digests));
    return `${sum?.digest().toString('base64') ?? ''}-${parts.length}`;
  }
  // Appending n bytes multiplies a CRC by x^(8n) modulo the polynomial. The highest bit stands for x^0.
  const bytes = algorithm === 'crc64nvme' ? 8 : 4;
  const one = 1n << BigInt(8 * bytes - 1);
  const multiply = (a: bigint, b: bigint): bigint => {
    let product = 0n;
    for (let bit = one, term = b; bit > 0n; bit >>= 1n, term = (term >> 1n) ^ ((term & 1n) * POLYNOMIALS[algorithm]))
      if ((a & bit) !== 0n) product ^= term;
    return product;
  };
  const shifts = new Map([[0, one]]);
  const shiftOf = (size: number): bigint => {
    const known = shifts.get(size);
    if (known !== undefined) return known;
    const half = shiftOf(Math.floor(size / 2));
    const shift = multiply(multiply(half, half), size % 2 === 1 ? one >> 8n : one);
    shifts.set(size, shift);
    return shift;
  };
  const crc = digests.reduce(
    (sum, digest, index) => multiply(sum, shiftOf(parts[index]?.size ?? 0)) ^ BigInt(`0x${digest.toString('hex')}`),
    0n,
  );
  return Buffer.from(crc.toString(16).padStart(2 * bytes, '0'), 'hex').toString('base64');
}

function nativeCrc32(): Checksum {
  let value = 0;
  return {
    update: (data) => {
      value = crc32(data, value);
    },
    digest: () => bigEndian(0, value).subarray(4),
  };
}

/**
 * Returns a table-driven implementation of a CRC that Node lacks. The register is kept in two 32-bit halves, because
 * BigInt is slow.
 */
function reflectedCrc(polynomial: bigint, bytes: 4 | 8): () => Checksum {
  const highs = new Int32Array(256);
  const lows = new Int32Array(256);
  for (let index = 0; index < 256; index += 1) {
    let entry = BigInt(index);
    for (let bit = 0; bit < 8; bit += 1) entry = (entry >> 1n) ^ ((entry & 1n) * polynomial);
    highs[index] = Number(entry >> 32n);
    lows[index] = Number(entry & 0xffffffffn);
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
