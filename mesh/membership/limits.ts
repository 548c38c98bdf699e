/** Limits of membership and dialling. */
import { MINUTE, SECOND } from '#core/time/time.ts';

export const MEMBERSHIP_LIMITS = {
  /** The node with the higher AID waits this long for the other one's dial. */
  higherDialDelayMs: 1 * SECOND,
  /** First delay between dials to one member; it doubles each time, with ±25% jitter. */
  backoffMsMin: 1 * SECOND,
  /** Longest delay between dials to one member. It is short so that a healed network is noticed quickly. */
  backoffMsMax: 5 * SECOND,
  /** Longest delay between dials to a peer that refuses, or to an unauthenticated address. */
  refusedBackoffMsMax: 30 * SECOND,
  /** Longest delay between a remote device's dials to a member while it has an uplink. */
  remoteBackoffMsMax: 15 * MINUTE,
  /** Longest delay between a remote device's dials to a member while it has no uplink. */
  remoteLostBackoffMsMax: 5 * MINUTE,
  /** Replaces `remoteLostBackoffMsMax` for dials to a voter or a former watcher. */
  remoteLikelyBackoffMsMax: 30 * SECOND,
  /** A member with this many consecutive failed dials counts as absent. */
  absentFailures: 3,
  /** Absent members are dialled one at a time, one in each such period. */
  absentPeriodMs: 1 * SECOND,
  /** Consecutive failed dials after which an unauthenticated address (a hint) is dropped. */
  hintFailuresMax: 5,
  /** Addresses kept per member; the oldest are dropped first. */
  addressesPerMemberMax: 6,
  /** Address hints kept in total; the oldest are dropped first. */
  hintsMax: 512,
  /** A hint that is not repeated for this long is forgotten. */
  hintAgeMsMax: 10 * MINUTE,
  /** Concurrent dials; the rest queue. */
  dialsMax: 16,
  /** A call waits this long at most for a link that is dialled on demand; then it fails. */
  demandMsMax: 10 * SECOND,
  /** Calls that wait for one such link; more fail at once. */
  demandCallsMax: 512,
  /** How often waiting calls are checked for their deadline. */
  demandSweepMs: 100,
  /** A link that is not a standing one is released after this long without a call. */
  idleLinkMs: 2 * MINUTE,
  /** That time for a remote device's link that was needed again so soon, because a handshake costs as much as keeping it. */
  remoteIdleLinkMs: 30 * MINUTE,
  /** How often a member of a partial mesh asks a voter for facts it lacks. */
  factsRequestMs: 1 * SECOND,
  /** Longest wait accepted from a retry-after, which is not authenticated. */
  retryAfterMsMax: 30 * SECOND,
  /** While the voter of its invitation is busy, a joining node tries one other member in each such period. */
  queuedDialPeriodMs: 8 * SECOND,
} as const;
