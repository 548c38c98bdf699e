/** Limits of the transport. */

/**
 * The number of unsent bytes beyond which `write` asks the sender to wait. The transport drops nothing; the session
 * decides what to drop.
 */
export const WRITABLE_BYTES_HIGH = 65_536;
/** The most connections that the kernel may queue before they are accepted. */
export const BACKLOG = 128;
/** The processing time after which one connection's reads pause, so that other connections are served. */
export const READ_SLICE_MS = 10;
/**
 * The smallest received chunk that is freed as soon as it is decrypted. Smaller chunks are left to the garbage
 * collector.
 */
export const RELEASED_BYTES_MIN = 16 * 1024;
