/** Limits of updates. */
import { MINUTE, SECOND } from '#core/time/time.ts';

/** Largest executable of a release; more is refused. */
export const RELEASE_BYTES_MAX = 512 * 1024 * 1024;
/** Largest file with signatures or keys. */
export const SIGNATURE_BYTES_MAX = 16 * 1024;
/** Pieces of a release that are fetched from a neighbour at one time. */
export const PIECES_AT_ONCE = 8;
/** Failures one after the other, at all neighbours that have it, before `robonet update` gives up for now; what is here stays. */
export const FETCH_FAILURES_MAX = 20;
/** How long a voter waits with its restart until all other voters are there; then it goes on, because one may be away for good. */
export const TURN_MS_MAX = 2 * MINUTE;
/** How long a new executable may take to say which release it is; after that it is refused. */
export const SELF_TEST_MS_MAX = 30 * SECOND;
/** How long a new release may take until it has found its mesh again; after that the previous one comes back. */
export const TRIAL_MS_MAX = 2 * MINUTE;
/** How long it has to run at least before it is trusted. */
export const TRIAL_MS_MIN = 5 * SECOND;
/** How long `robonet update` waits for the end of a trial before it ends it itself. */
export const UPDATE_MS_MAX = 3 * MINUTE;
