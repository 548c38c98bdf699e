/** Frees a buffer's memory now, so that the next one reuses it while it is warm. All views of it become empty. A part of a buffer is left alone. */
export function freeBuffer({ buffer, length }: Uint8Array): void {
  // The npm client also runs on Node 20, which lacks `transfer`.
  if (buffer instanceof ArrayBuffer && buffer.byteLength === length && 'transfer' in buffer) buffer.transfer(0);
}
