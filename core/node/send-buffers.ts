/** Reuses the buffers of large frames once a socket has sent them. A new one would cost a page fault for every 4 KB. */
const BUFFER_BYTES = 260 * 1024;
const POOLED_BYTES_MIN = 64 * 1024;
const SPARE_MAX = 4;

const lent = new WeakSet<Uint8Array>();
const spare: ArrayBuffer[] = [];

/**
 * Returns an uninitialised buffer, which the caller must write to one socket, once, and not use afterwards. Small
 * buffers come from Node's own pool.
 */
export function takeSendBuffer(length: number): Buffer {
  if (length < POOLED_BYTES_MIN || length > BUFFER_BYTES) return Buffer.allocUnsafe(length);
  const bytes = Buffer.from(spare.pop() ?? Buffer.allocUnsafeSlow(BUFFER_BYTES).buffer, 0, length);
  lent.add(bytes);
  return bytes;
}

/**
 * Returns the callback for the socket write that puts the buffer back into the pool. Returns undefined unless `bytes`
 * is a pooled buffer from `takeSendBuffer`.
 */
export function returnOnceSent(bytes: Uint8Array): (() => void) | undefined {
  if (bytes.length < POOLED_BYTES_MIN || !lent.delete(bytes)) return undefined;
  return () => {
    if (spare.length < SPARE_MAX) spare.push(bytes.buffer as ArrayBuffer);
  };
}
