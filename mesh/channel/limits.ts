/** Limits of the secure channel. */

/** Size of a Noise message (Noise specification §3). */
export const NOISE_MESSAGE_BYTES_MAX = 65_535;
/** Records per key and direction; both ends then re-key that direction at the same record. */
export const REKEY_RECORDS = 65_536;

/** Records per session; the cipher refuses more. */
export const SESSION_RECORDS_MAX = 0x1_0000_0000;
