/**
 * How often a volume that keeps changing is copied. A window is the longest time that a change waits for its copy.
 * Pure.
 */
import { DAY, HOUR, MINUTE, SECOND } from '#core/time/time.ts';
import { VOLUME_LIMITS as LIMITS } from '../public/limits.ts';

export class TokenBucket {
  readonly #capacity: number;
  #tokens: number;
  #countedAt = -Infinity;

  constructor(capacity: number = LIMITS.burstChanges) {
    this.#capacity = capacity;
    this.#tokens = capacity;
  }

  /** Whether at least two tokens were left at the last `hasToken`. A volume that keeps changing has none to spare. */
  get hasSpare(): boolean {
    return this.#tokens >= 2;
  }

  /**
   * Refills the bucket, and returns whether it has a token. If called in every round, returns true at least once in
   * each window.
   */
  hasToken(now: number, windowMs: number): boolean {
    const refillMs = windowMs - LIMITS.roundMs;
    const gained = refillMs > 0 ? (now - this.#countedAt) / refillMs : Infinity;
    this.#tokens = Math.min(this.#capacity, this.#tokens + gained);
    this.#countedAt = now;
    return this.#tokens >= 1;
  }

  take(): void {
    this.#tokens = Math.max(0, this.#tokens - 1);
  }
}

const QUIET_MS = 30 * SECOND;
/** A change in a burst waits for this share of the burst's length so far, until that exceeds the window. */
const BURST_WAIT_SHARE = 0.25;
/** The number of snapshots in the reserve that the bursts of all of a node's volumes share. */
const RESERVE_SNAPSHOTS = 60;
const RESERVE_REFILL_MS = 10 * MINUTE;

/**
 * Decides when a changed volume gets a snapshot. A burst is the writing that follows a quiet time, such as an upload.
 */
export class SnapshotPacer {
  readonly #bucket = new TokenBucket();
  #unchangedSince: number | undefined;
  #burstSince = -Infinity;
  #takenAt = -Infinity;

  onUnchanged(now: number): void {
    this.#unchangedSince ??= now;
  }

  /** Returns which budget a snapshot would use now, or null if none is due. Call this in each round with a change. */
  onChanged(now: number, windowMs: number): 'token' | 'reserve' | null {
    const hasToken = this.#bucket.hasToken(now, windowMs);
    const wasQuiet = now - (this.#unchangedSince ?? now) >= QUIET_MS;
    this.#unchangedSince = undefined;
    if (wasQuiet && this.#bucket.hasSpare) this.#burstSince = now;
    if (hasToken) return 'token';
    return now - this.#takenAt >= BURST_WAIT_SHARE * (this.#takenAt - this.#burstSince) ? 'reserve' : null;
  }

  onTaken(now: number): void {
    this.#bucket.take();
    this.#takenAt = now;
  }
}

/**
 * Returns the window for taking snapshots, from the windows that the nodes' disks can afford. A standby on an SD card
 * does not slow down a holder and another standby that both have fast disks.
 */
export function snapshotWindowMs(holder: number, standbys: readonly number[]): number {
  const hasFastPair = holder === LIMITS.roundMs && standbys.includes(LIMITS.roundMs);
  return hasFastPair ? LIMITS.roundMs : Math.max(holder, ...standbys);
}

const WINDOWS_PER_CHECKPOINT = 12;

export const checkpointWindowMs = (windowMs: number): number =>
  Math.min(LIMITS.checkpointMsMax, Math.max(LIMITS.checkpointMsMin, WINDOWS_PER_CHECKPOINT * windowMs));

/**
 * The bytes that each operation writes to the disk beyond the changed data. A checkpoint applies what was logged;
 * `large` is a stream that cannot be logged.
 */
export const OVERHEAD_BYTES = { snapshot: 260_000, logged: 25_000, checkpoint: 500_000, large: 500_000 } as const;
export type Operation = keyof typeof OVERHEAD_BYTES;

const averageBytesOf = (operation: Operation): number =>
  operation === 'logged' || operation === 'checkpoint'
    ? OVERHEAD_BYTES.logged + OVERHEAD_BYTES.checkpoint / WINDOWS_PER_CHECKPOINT
    : OVERHEAD_BYTES[operation];

/**
 * A volume counts as busy after `BUSY_OPERATIONS` operations within `BUSY_WINDOWS` windows, until it has been quiet for
 * as long.
 */
const BUSY_OPERATIONS = 3;
const BUSY_WINDOWS = 4;
/** The period over which the cost of the volumes that are not busy is averaged. */
const AVERAGING_MS = 3 * HOUR;
const BUSY_SHARE_MIN = 0.1;
const WINDOW_STEP_MS = 10 * SECOND;

/**
 * Divides an SD card's daily write budget: the volumes that rarely change get what they need, and the busy volumes
 * share the rest.
 */
export class BudgetShares {
  /** By service, the times of its last operations. */
  readonly #recent = new Map<string, readonly number[]>();
  /** The last operation of each busy service. */
  readonly #busy = new Map<string, { readonly operation: Operation; readonly at: number }>();
  /** The bytes spent by volumes that were not busy. The sum decays over `AVERAGING_MS`. */
  #rareBytes = 0;
  #decayedAt = 0;
  #windowMs = WINDOW_STEP_MS;
  readonly #reserve = new TokenBucket(RESERVE_SNAPSHOTS);

  /** Pays for one snapshot of a burst, at the cost of the busy volumes. False if the reserve is used up. */
  takeReserve(now: number): boolean {
    if (!this.#reserve.hasToken(now, RESERVE_REFILL_MS)) return false;
    this.#reserve.take();
    this.#decay(now);
    this.#rareBytes += OVERHEAD_BYTES.snapshot;
    return true;
  }

  charge(service: string, operation: Operation, now: number): void {
    const times = [...(this.#recent.get(service) ?? []), now].slice(-BUSY_OPERATIONS);
    this.#recent.set(service, times);
    this.#busy.delete(service);
    this.#decay(now);
    if (this.#isRecent(times.at(-BUSY_OPERATIONS) ?? -Infinity, now)) this.#busy.set(service, { operation, at: now });
    else this.#rareBytes += OVERHEAD_BYTES[operation];
  }

  /** Returns the window of a busy volume. With `isAdded`, returns the window if this node held one more busy volume. */
  windowMs(now: number, isAdded = false): number {
    this.#decay(now);
    for (const [service, { at }] of this.#busy) if (!this.#isRecent(at, now)) this.#busy.delete(service);
    const busyBytes = this.#busy.values().reduce((sum, { operation }) => sum + averageBytesOf(operation), 0);
    this.#windowMs = this.#timeFor(Math.max(busyBytes, OVERHEAD_BYTES.snapshot));
    return isAdded ? this.#timeFor(busyBytes + OVERHEAD_BYTES.snapshot) : this.#windowMs;
  }

  #timeFor(bytes: number): number {
    const rate = LIMITS.cardBytesPerDay / DAY;
    const rateLeft = Math.max(BUSY_SHARE_MIN * rate, rate - this.#rareBytes / AVERAGING_MS);
    const steps = Math.ceil((bytes / rateLeft + LIMITS.roundMs) / WINDOW_STEP_MS);
    return Math.min(LIMITS.windowMsMax, steps * WINDOW_STEP_MS);
  }

  #isRecent(at: number, now: number): boolean {
    return now - at <= BUSY_WINDOWS * this.#windowMs;
  }

  #decay(now: number): void {
    this.#rareBytes *= Math.exp((this.#decayedAt - now) / AVERAGING_MS);
    this.#decayedAt = now;
  }
}
