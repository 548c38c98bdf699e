/**
 * Limits of the wire format. Exceeding a limit closes the connection with a code from `refusal.ts`, before anything is
 * buffered, decoded or allocated.
 */

/** The size of the frame header in front of every payload. */
export const HEADER_BYTES = 24;
/** The header bytes that are authenticated and chained: all but the checksum. */
export const HEADER_BYTES_COVERED = 20;
/** Bytes that authenticated encryption adds to a payload. */
export const TAG_BYTES = 16;

/** The largest payload of a HELLO, which is plaintext and unauthenticated. */
export const HELLO_BYTES_MAX = 256;
/** The largest frame payload before the peer has authenticated. */
export const PAYLOAD_BYTES_MAX_PRE_AUTH = 2_048;
/** The largest frame payload from a machine that waits for approval, or from a peer at trust level T0. */
export const PAYLOAD_BYTES_MAX_STRANGER = 4_096;
/** The largest frame payload from a peer at trust level T1. */
export const PAYLOAD_BYTES_MAX_NEWCOMER = 65_536;
/** The largest frame payload from a peer at trust level T2 or above. */
export const PAYLOAD_BYTES_MAX_MEMBER = 262_144;

/** Returns the largest frame payload, in bytes, that a peer of this trust level may send. */
export function payloadBytesMaxAt(level: 0 | 1 | 2 | 3 | 4): number {
  if (level === 0) return PAYLOAD_BYTES_MAX_STRANGER;
  return level === 1 ? PAYLOAD_BYTES_MAX_NEWCOMER : PAYLOAD_BYTES_MAX_MEMBER;
}

/** The most messages in one BATCH frame. */
export const BATCH_ENTRIES_MAX = 256;
/** The size at which a batch is closed, so that one frame never delays other frames for long. */
export const BATCH_BYTES_MAX = 65_536;

/** The most data bytes in one BULK_CHUNK. */
export const CHUNK_BYTES_MAX = 1_048_576;
/** The most chunks described by one BULK_OFFER; with the largest chunks this is a transfer of 4 GiB. */
export const CHUNKS_MAX = 4_096;

/**
 * The most establishment events inside a handshake payload; for a longer log a digest is sent, and the log is fetched.
 */
export const ESTABLISHMENT_EVENTS_INLINE_MAX = 8;
/** The most establishment events in one EST message. */
export const ESTABLISHMENT_EVENTS_MAX = 64;
/** The largest body of one signed object. */
export const SIGNED_BODY_BYTES_MAX = 65_536;
/** The most signed objects in one EVIDENCE or REJECT message. */
export const EVIDENCE_ITEMS_MAX = 16;
/** The most protocol versions that a HELLO may offer. */
export const VERSIONS_OFFERED_MAX = 8;
/** The most UTF-8 bytes of a short name on the wire: a method, role, node name, transfer kind or error code. */
export const NAME_BYTES_MAX = 64;
/** The most UTF-8 bytes of a reason or error text on the wire. */
export const TEXT_BYTES_MAX = 512;
