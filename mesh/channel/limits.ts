/** Limits of the secure channel. */

/** The largest Noise message (Noise specification §3). */
export const NOISE_MESSAGE_BYTES_MAX = 65_535;
/** The number of records in one direction after which both ends derive a new key for that direction. */
export const REKEY_RECORDS = 65_536;

/** The most records in one direction of a session; the cipher refuses more. */
export const SESSION_RECORDS_MAX = 0x1_0000_0000;
