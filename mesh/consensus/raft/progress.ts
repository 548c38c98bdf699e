/** The leader's view of one follower's replication progress. It lasts for one term. */
import type { Millis } from '#core/time/time.ts';

/**
 * How the leader replicates to a follower. `probe`: one message at a time until the logs match. `stream`: pipelined.
 * `snapshot`: it sends a snapshot in pieces.
 */
export type Pace = 'probe' | 'stream' | 'snapshot';

export class Progress {
  pace: Pace = 'probe';
  /** The highest log index that the follower has durably replicated. */
  match = 0;
  /** The index of the next entry to send. */
  next: number;
  /** The newest heartbeat round that the follower has acknowledged. */
  round = 0;
  heardAt: Millis;
  incarnation = 0;
  /** Whether the follower has lost confirmed writes, and so counts towards no quorum (C-22). */
  damaged = false;
  /** The time since which the follower has been nearly caught up; null if it is not. */
  caughtUpSince: Millis | null = null;
  /**
   * The index of the snapshot being sent to the follower, and how many bytes of it have arrived. Null if none is being
   * sent.
   */
  snapshot: { readonly index: number; offset: number } | null = null;
  #inflight = 0;

  constructor(next: number, now: Millis) {
    this.next = next;
    this.heardAt = now;
  }

  /** Whether entries may be sent now; heartbeats always may. */
  maySend(inflightMax: number): boolean {
    return this.pace === 'stream' ? this.#inflight < inflightMax : this.#inflight === 0;
  }

  sent(): void {
    this.#inflight += 1;
  }

  answered(): void {
    this.#inflight = Math.max(0, this.#inflight - 1);
  }

  /** Called at each heartbeat. Treats unanswered messages as lost. */
  forgive(): void {
    this.#inflight = 0;
  }

  /** Records that the follower's log matches up to `match`. */
  accept(match: number): void {
    this.match = Math.max(this.match, match);
    this.next = Math.max(this.next, this.match + 1);
    if (this.pace !== 'snapshot') this.pace = 'stream';
  }

  /** Records a rejection at index `at`; the logs may match at `hint`. Returns false for a stale reply. */
  refuse(at: number, hint: number): boolean {
    if (at <= this.match) return false;
    this.pace = 'probe';
    this.#inflight = 0;
    this.next = Math.max(this.match, Math.min(hint, at - 1)) + 1;
    return true;
  }

  /** Resets the progress for a new incarnation or link. */
  begin(incarnation: number, next: number): void {
    this.incarnation = incarnation;
    this.match = 0;
    this.next = next;
    this.pace = 'probe';
    this.snapshot = null;
    this.caughtUpSince = null;
    this.#inflight = 0;
  }
}
