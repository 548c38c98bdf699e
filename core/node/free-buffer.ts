/**
 * Frees a buffer's memory at once, so that the next allocation reuses it while it is in the CPU cache. All views of the
 * buffer become empty. Does nothing if the array covers only a part of its buffer.
 */
export function freeBuffer({ buffer, length }: Uint8Array): void {
  if (buffer instanceof ArrayBuffer && buffer.byteLength === length) buffer.transfer(0);
}
