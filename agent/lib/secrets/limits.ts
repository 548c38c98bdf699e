/** Bytes of a secret's value; a longer one is refused. */
export const SECRET_BYTES_MAX = 16 * 1024;
/** Nodes that can read one secret; more are refused. */
export const READERS_MAX = 100;
/** The most secret values, current and former, that a node masks in its output. */
export const MASKED_MAX = 200;
