/** Limits of updates. */
import { DAY, HOUR, MINUTE, SECOND } from '#core/time/time.ts';

/** The largest executable of a release that a node accepts. */
export const RELEASE_BYTES_MAX = 512 * 1024 * 1024;
/** Free space that a download must leave, for the unpacked agent and the node's own state. */
export const SPARE_BYTES_MIN = 128 * 1024 * 1024;
/** Largest file with signatures or keys. */
export const SIGNATURE_BYTES_MAX = 16 * 1024;
/** Chunks of a release that are requested from a peer concurrently. */
export const PIECES_AT_ONCE = 8;
/** Consecutive failures across all peers before `robonet update` gives up; the partial download is kept. */
export const FETCH_FAILURES_MAX = 20;
/** How long a voter waits for the other voters before restarting; then it proceeds, because one may be gone for good. */
export const TURN_MS_MAX = 2 * MINUTE;
/** How long a new executable may take to print its version; then it is refused. */
export const SELF_TEST_MS_MAX = 30 * SECOND;
/** How long a new release may take to rejoin its mesh; then it is rolled back. */
export const TRIAL_MS_MAX = 2 * MINUTE;
/**
 * How long a new release may take to rejoin its mesh on a remote device that reaches no other node, whose link may be
 * down.
 */
export const CUT_OFF_TRIAL_MS_MAX = HOUR;
/**
 * The most trials of one rollout in which a remote device reaches no other node. After that, the release has failed.
 */
export const CUT_OFF_TRIALS_MAX = 3;
/** The shortest trial of a new release. */
export const TRIAL_MS_MIN = 5 * SECOND;
/** How long `robonet update` waits for a trial before ending it. */
export const UPDATE_MS_MAX = 3 * MINUTE;
/** The shortest trial in a rollout, which also checks the node's features and apps. */
export const ROLLOUT_TRIAL_MS_MIN = MINUTE;
/** Largest manifest of a release. */
export const MANIFEST_BYTES_MAX = 12 * 1024;
/** The longest time that the server of a release may send nothing. */
export const SERVER_SILENCE_MS_MAX = 15 * SECOND;
/** The number of nodes that install a release at one time, once a node of their processor type runs it. */
export const NODES_AT_ONCE = 8;
/** How long a rollout waits for a node that has gone offline in its step, before it continues with another node. */
export const LOST_MS = 5 * MINUTE;
/** How long a download may keep failing before `status` warns. It keeps trying. */
export const DOWNLOAD_FAILING_MS = 20 * SECOND;
/** How long a node may take to install a release before `status` warns. It keeps trying. */
export const INSTALL_MS_MAX = HOUR;
/** The time between two checks for a new release, if releases are only reported. */
export const CHECK_MS = DAY;
/** The time until a failed check for a new release is repeated. */
export const CHECK_RETRY_MS = 6 * HOUR;
/** The number of failed checks for a new release in a row after which `status` warns. */
export const CHECK_FAILURES_MAX = 4;
