/** Limits of `provision --watch`. */
import { DAY, HOUR, MINUTE } from '#core/time/time.ts';

/** The most machines that `provision --watch` remembers. Non-members that were seen longest ago are forgotten first. */
export const MACHINES_MAX = 2_000;
/** The largest size of the file that lists the remembered machines. */
export const MEMORY_BYTES_MAX = 4 * 1024 * 1024;
/**
 * The first pause before a machine that failed is tried again, by whether a retry may help. It doubles with each
 * failure.
 */
export const PAUSE_MS = { now: MINUTE, later: 2 * MINUTE, never: HOUR } as const;
/** The longest pause before a machine that failed is tried again. */
export const PAUSE_MS_MAX = DAY;
