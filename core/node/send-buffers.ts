/** Reuses the buffers of large frames once a socket has sent them. A new one would cost a page fault for every 4 KB. */
const BUFFER_BYTES = 260 * 1024;
const POOLED_BYTES_MIN = 64 * 1024;
const SPARE_MAX = 4;

const lent = new WeakSet<Uint8Array>();
const spare: ArrayBuffer[] = [];

/** An uninitialised buffer that is written to one socket, once, and not used afterwards. Small ones come from Node's pool. */
export function takeSendBuffer(length: number): Buffer {
  if (length < POOLED_BYTES_MIN || length > BUFFER_BYTES) return Buffer.allocUnsafe(length);
  const bytes = Buffer.from(spare.pop() ?? Buffer.allocUnsafeSlow(BUFFER_BYTES).buffer, 0, length);
  lent.add(bytes);
  return bytes;
}

/** The callback for the write of these bytes; undefined unless they are exactly what `takeSendBuffer` lent. */
export function returnOnceSent(bytes: Uint8Array): (() => void) | undefined {
  if (bytes.length < POOLED_BYTES_MIN || !lent.delete(bytes)) return undefined;
  return () => void (spare.length < SPARE_MAX && spare.push(bytes.buffer as ArrayBuffer));
}
