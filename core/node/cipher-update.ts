import { freeBuffer } from './free-buffer.ts';

/**
 * The size of the slices in which large input is processed. It is below the size at which `malloc` may map new pages
 * (`MALLOC_ENVIRONMENT`).
 */
const SLICE_BYTES = 16_000;

interface StreamCipher {
  update(data: Uint8Array): Uint8Array;
}

/**
 * Runs a stream cipher over `input`, into `target` from `at` on. Node allocates each output twice, so large input goes in slices that are
 * freed at once: they then reuse the same warm memory, and leave nothing to the garbage collector.
 */
export function updateInto(cipher: StreamCipher, input: Uint8Array, target: Uint8Array, at: number): void {
  if (input.length <= SLICE_BYTES) return target.set(cipher.update(input), at);
  for (let start = 0; start < input.length; start += SLICE_BYTES) {
    const output = cipher.update(input.subarray(start, start + SLICE_BYTES));
    target.set(output, at + start);
    freeBuffer(output);
  }
}

/**
 * Returns `cipher.update(input)` as a plain Uint8Array, because taking a view of that costs a third as much as of a
 * Buffer.
 */
export function update(cipher: StreamCipher, input: Uint8Array): Uint8Array {
  const isSliced = input.length > SLICE_BYTES;
  const output = isSliced ? Buffer.allocUnsafeSlow(input.length) : cipher.update(input);
  if (isSliced) updateInto(cipher, input, output, 0);
  return new Uint8Array(output.buffer, output.byteOffset, output.length);
}
