/** Limits of durable files. */

/** Payload of one journal record. A longer length on disk counts as corruption. */
export const RECORD_BYTES_MAX = 1_048_576;
/** Bytes after a corrupt record that are searched for valid ones; if none is found, it counts as a torn tail. */
export const DAMAGE_SEARCH_BYTES_MAX = 67_108_864;
/** Size of a journal file; a larger one is not read (RN-MESH-104). */
export const JOURNAL_BYTES_MAX = 67_108_864;

/** Corrupt journals kept beside the repaired one; the newest replaces the last. */
export const JOURNALS_ASIDE_MAX = 4;
/** Value of a two-slot file, such as the incarnation record. */
export const SLOT_BYTES_MAX = 1_024;
