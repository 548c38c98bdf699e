/** Limits of RMP, the restricted MessagePack. Input beyond them is refused before decoding or allocation. */

/** The deepest nesting of arrays and maps. A scalar has depth 0. */
export const DEPTH_MAX = 16;
/** The most values in one document, not counting map keys. */
export const NODES_MAX = 4_096;
/** The longest map key, in UTF-8 bytes. */
export const KEY_BYTES_MAX = 64;
/** The longest string, in UTF-8 bytes. */
export const STR_BYTES_MAX = 65_536;
