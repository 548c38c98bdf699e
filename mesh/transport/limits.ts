/** Limits of the transport. */

/** Unsent bytes beyond which `write` asks the sender to wait; nothing is dropped here, the session decides. */
export const WRITABLE_BYTES_HIGH = 65_536;
/** Connections the kernel may hold before they are accepted. */
export const BACKLOG = 128;
/** A connection yields to the others after this much time spent on its bytes. */
export const READ_SLICE_MS = 10;
/** A received chunk of this size is freed as soon as it is decrypted. A smaller one is left to the garbage collector. */
export const RELEASED_BYTES_MIN = 16 * 1024;
