/** Every bound and period of membership, with what happens there (docs/LIMITS.md repeats them). */
import { MINUTE, SECOND } from '#core/time/time.ts';

export const MEMBERSHIP_LIMITS = {
  /** The node with the higher AID waits this long for the other one's dial. */
  higherDialDelayMs: 1 * SECOND,
  /** First and longest wait between two dials to one member; doubled each time, ±25 % jitter. Short, as a healed network is found by it. */
  backoffMsMin: 1 * SECOND,
  backoffMsMax: 5 * SECOND,
  /** … to one that turns us away, or to a place where nobody has been authenticated yet. */
  refusedBackoffMsMax: 30 * SECOND,
  /** Members that were not reached so often in a row are dialled one at a time, one in each such period, however many are away. */
  absentFailures: 3,
  absentPeriodMs: 1 * SECOND,
  /** Targets that nobody has authenticated yet (hints) are given up after so many failed dials in a row. */
  hintFailuresMax: 5,
  /** Addresses kept per member and hints kept altogether; the oldest go first. */
  addressesPerMemberMax: 6,
  hintsMax: 512,
  /** A hint is forgotten when nobody repeats it for this long. */
  hintAgeMsMax: 10 * MINUTE,
  /** Dials under way at one time; the others wait their turn. */
  dialsMax: 16,
  /** A call waits this long at most for a link that is dialled on demand; then it fails. */
  demandMsMax: 10 * SECOND,
  /** Calls that wait for one such link; more fail at once. */
  demandCallsMax: 512,
  /** How often waiting calls are checked for their deadline. */
  demandSweepMs: 100,
  /** A link that is not a standing one is released after this long without a call. */
  idleLinkMs: 2 * MINUTE,
  /** How often a member of a partial mesh asks a voter for facts it lacks. */
  factsRequestMs: 1 * SECOND,
  /** Longest wait accepted from a retry-after, which is not authenticated. */
  retryAfterMsMax: 30 * SECOND,
  /** While the voter of its invitation is busy, a joining node tries one other member in each such period. */
  queuedDialPeriodMs: 8 * SECOND,
} as const;
