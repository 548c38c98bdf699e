/** Limits of `provision --watch`. */
import { DAY, HOUR, MINUTE } from '#core/time/time.ts';

/** Machines remembered; non-members that were seen longest ago are forgotten first. */
export const MACHINES_MAX = 2_000;
/** Size of the file that stores them. */
export const MEMORY_BYTES_MAX = 4 * 1024 * 1024;
/** First pause after a machine refuses, by whether retrying may help; it doubles each time. */
export const PAUSE_MS = { now: MINUTE, later: 2 * MINUTE, never: HOUR } as const;
/** Longest pause. */
export const PAUSE_MS_MAX = DAY;
