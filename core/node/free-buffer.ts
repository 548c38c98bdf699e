/** Frees a buffer's memory now, so that the next one reuses it while it is warm. All views of it become empty. A part of a buffer is left alone. */
export function freeBuffer({ buffer, length }: Uint8Array): void {
  if (buffer instanceof ArrayBuffer && buffer.byteLength === length) buffer.transfer(0);
}
