/**
 * Tracks the disk's confirmed and pending writes, and its free space. A leader with a hung disk would keep sending heartbeats without committing, so it writes
 * periodically and steps down if a write does not complete.
 */
import { type Millis, NEVER } from '#core/time/time.ts';
import { LEASE_LIMITS as LIMITS } from './limits.ts';

/**
 * How full the disk is. `high`: the node takes no snapshots and makes no bulk writes. `full`: the node neither votes
 * nor leads.
 */
export type Fullness = 'ample' | 'high' | 'full';

/** Classifies a disk as `high` from 90 % use and as `full` from 95 %, unless much space remains, as on a large disk. */
export function fullnessOf({ bytes, freeBytes }: { readonly bytes: number; readonly freeBytes: number }): Fullness {
  const used = 1 - freeBytes / bytes;
  if (used >= 0.95 && freeBytes < LIMITS.fullBytesMax) return 'full';
  return used >= 0.9 && freeBytes < LIMITS.highBytesMax ? 'high' : 'ample';
}

interface Waiting {
  readonly id: number;
  readonly at: Millis;
}

export class StorageWatch {
  fullness: Fullness = 'ample';
  #waiting: Waiting[] = [];
  #issued = 0;
  #confirmed = 0;
  /** When the newest confirmed write was issued. */
  #freshAt: Millis;

  constructor(now: Millis) {
    this.#freshAt = now;
  }

  /** Id of the newest write, confirmed or not. */
  get issued(): number {
    return this.#issued;
  }

  /** The id up to which all writes are durable. */
  get confirmed(): number {
    return this.#confirmed;
  }

  get freshAt(): Millis {
    return this.#freshAt;
  }

  /** When the oldest unconfirmed write was issued; NEVER if there is none. */
  get waitingSince(): Millis {
    return this.#waiting[0]?.at ?? NEVER;
  }

  /** Records a new write and returns its id. */
  issue(now: Millis): number {
    this.#issued += 1;
    this.#waiting.push({ id: this.#issued, at: now });
    return this.#issued;
  }

  /** Records that all writes up to the id `upTo` are durable. */
  confirm(upTo: number): void {
    for (const { id, at } of this.#waiting) if (id <= upTo) this.#freshAt = Math.max(this.#freshAt, at);
    this.#waiting = this.#waiting.filter(({ id }) => id > upTo);
    this.#confirmed = Math.max(this.#confirmed, Math.min(upTo, this.#issued));
  }
}
