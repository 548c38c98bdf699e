/** Limits of durable files. */

/** The largest payload of one journal record. A greater length on disk counts as corruption. */
export const RECORD_BYTES_MAX = 1_048_576;
/**
 * The most bytes after a corrupt record that are searched for a valid record. If none is found, the damage counts as an
 * interrupted write.
 */
export const DAMAGE_SEARCH_BYTES_MAX = 67_108_864;
/** The largest journal file that is read. A larger file causes RN-MESH-104. */
export const JOURNAL_BYTES_MAX = 67_108_864;

/**
 * The most corrupt journal files that are kept beside the repaired journal. A further corrupt file replaces the newest.
 */
export const JOURNALS_ASIDE_MAX = 4;
/** The largest value in a two-slot file, such as the incarnation record. */
export const SLOT_BYTES_MAX = 1_024;
