/**
 * The leader's lease. It runs on the leader's monotonic clock from the time it *sent* the newest heartbeat that a quorum acknowledged. It may be used for
 * scheduling and the gateway, but never for reads, membership, approvals or secrets. A clock jump, a process stall or a leadership transfer voids it.
 */
import type { Instant, Millis } from '#core/time/time.ts';
import { clockJumpMsMax, type Timing } from '../config/timing.ts';
import { LEASE_LIMITS as LIMITS } from './limits.ts';

/** Tracks the heartbeat rounds of one leader's term, numbered from 1. */
export class Lease {
  readonly #timing: Timing;
  readonly #sent = new Map<number, Instant>();
  #round = 0;
  /** The newest heartbeat round that was voided. Acknowledgements of this round or earlier rounds give no lease. */
  #voidRound = 0;
  #forfeited = false;

  constructor(timing: Timing) {
    this.#timing = timing;
  }

  /** Number of the newest heartbeat. */
  get round(): number {
    return this.#round;
  }

  /** Starts a heartbeat round and returns its number. */
  begin(now: Instant): number {
    this.#round += 1;
    this.#sent.set(this.#round, now);
    this.#sent.delete(this.#round - LIMITS.roundsMax);
    return this.#round;
  }

  /** Voids all rounds so far, because the clock was unreliable. */
  voidNow(): void {
    this.#voidRound = this.#round;
  }

  /** Gives up the lease for the rest of this term, because voters may now ignore it (C-11). */
  forfeit(): void {
    this.#forfeited = true;
  }

  /** The remaining lease time, given the newest round that a quorum acknowledged; 0 if there is none. */
  leftMs(quorumRound: number, now: Instant): Millis {
    if (this.#forfeited || quorumRound <= this.#voidRound) return 0;
    const sent = this.#sent.get(quorumRound);
    if (sent === undefined) return 0;
    const mono = now.mono - sent.mono;
    if (Math.abs(now.wall - sent.wall - mono) > clockJumpMsMax(this.#timing)) return 0;
    return Math.max(0, this.#timing.leaseMs - mono);
  }
}

/** Detects discontinuities in time: a clock that was set, a suspended machine or a stalled event loop. */
export class PresenceWatch {
  readonly #timing: Timing;
  #last: Instant | null = null;

  constructor(timing: Timing) {
    this.#timing = timing;
  }

  /**
   * Returns a description of any clock jump or pause since the last call, or null if there was none. `dueAt` is when
   * this call was scheduled.
   */
  look(now: Instant, dueAt: Millis): string | null {
    const last = this.#last;
    this.#last = now;
    if (last === null) return null;
    const jump = now.wall - last.wall - (now.mono - last.mono);
    if (Math.abs(jump) > clockJumpMsMax(this.#timing))
      return `the wall clock moved ${Math.round(jump)} ms against the monotonic one`;
    const late = now.mono - dueAt;
    return late > this.#timing.leaseMs / 4 ? `the node was paused for ${Math.round(late)} ms` : null;
  }
}
