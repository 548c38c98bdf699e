/**
 * Lease deadlines, kept in the leader's memory so that a renewal writes nothing to disk. A new leader gives every lease its
 * full time to live again: a lease can end late, but never early.
 */
import { type Millis, NEVER } from '#core/time/time.ts';
import type { StoreState } from './state.ts';

/** The deadlines of all leases. An instance is valid for one term of one leader. */
export class LeaseTimers {
  readonly #state: StoreState;
  readonly #clockRate: number;
  readonly #deadlines = new Map<number, Millis>();
  /** The leases that cannot be renewed, because their expiry may already be in the log. */
  readonly #expiring = new Set<number>();
  #seenChanges = -1;
  #wakeAt: Millis = NEVER;

  constructor(state: StoreState, clockRate: number) {
    this.#state = state;
    this.#clockRate = clockRate;
  }

  /** The earliest time at which a lease can be due. */
  get wakeAt(): Millis {
    return this.#wakeAt;
  }

  /** Restarts a lease's time to live. Returns false if the lease has ended or belongs to another node. */
  renew(id: number, holder: string, now: Millis): boolean {
    const lease = this.#state.leases.get(id);
    if (lease?.holder !== holder || this.#expiring.has(id)) return false;
    this.#deadlines.set(id, now + lease.ttlMs * this.#clockRate);
    return true;
  }

  /**
   * Starts timers for new leases, and returns the ids of the expired leases. An expired lease that still exists after
   * `retryMs` is returned again.
   */
  takeDue(now: Millis, retryMs: Millis): readonly number[] {
    const { leases, leaseChanges } = this.#state;
    if (now < this.#wakeAt && leaseChanges === this.#seenChanges) return [];
    this.#seenChanges = leaseChanges;
    for (const { id, holder } of leases.values()) if (!this.#deadlines.has(id)) this.renew(id, holder, now);
    const due: number[] = [];
    this.#wakeAt = NEVER;
    for (const [id, deadline] of this.#deadlines) {
      if (!leases.has(id)) {
        this.#deadlines.delete(id);
        this.#expiring.delete(id);
        continue;
      }
      if (deadline <= now) {
        due.push(id);
        this.#expiring.add(id);
        this.#deadlines.set(id, now + retryMs);
      }
      this.#wakeAt = Math.min(this.#wakeAt, deadline <= now ? now + retryMs : deadline);
    }
    return due;
  }
}
