/** How many syncs of an app may wait for one standby. Each costs a snapshot and a transfer, and so time and wear. Pure. */
import { HOUR, MINUTE } from '#core/time/time.ts';
import { VOLUME_LIMITS as LIMITS } from '../public/limits.ts';

/** The rounds in `rejoinQuietMs` that may exceed the lasting rate, so that one save does not count as a busy minute. */
const SPARE_ROUNDS = 2;
/** The most of its budget that a standby may have used when it becomes complete. */
const USED_SHARE_MAX = 0.9;
/** The period over which `isUsuallyExceeded` averages, and the least time for which it must have observed the app. */
const USUAL_MS = HOUR;
const OBSERVED_MS_MIN = 10 * MINUTE;
/**
 * The lasting time between syncs without a change, and their number in a row, which allows for a database's checkpoint
 * of many files.
 */
const CHECK_INTERVAL_MS = 100;
const CHECK_BURST = 500;

/** Whether this replication window comes from the write budget of an SD card. */
export const isCardWindow = (windowMs: number): boolean => windowMs > LIMITS.roundMs;

/** The lasting time between the rounds that a standby with this replication window can afford. */
const intervalOf = (windowMs: number): number =>
  isCardWindow(windowMs) ? Math.max(LIMITS.cardSyncIntervalMs, windowMs) : LIMITS.syncIntervalMs;

/** A rate limit. Each round adds its interval to a debt, which time pays off. */
class Debt {
  #paidAt = -Infinity;

  at(now: number): number {
    return Math.max(0, this.#paidAt - now);
  }

  add(now: number, ms: number): void {
    this.#paidAt = now + this.at(now) + ms;
  }
}

export class SyncBudget {
  /** Limits the time that an import waits. */
  readonly #burst = new Debt();
  /** Limits the wear of SD cards. */
  readonly #wear = new Debt();
  /** Limits the time that syncs without a change wait, which cost no round. */
  readonly #checks = new Debt();
  /** The rounds that the app would have needed within the last `rejoinQuietMs`, oldest first. */
  #demand: readonly { readonly at: number; readonly rounds: number }[] = [];
  #refusedAt = -Infinity;
  /** Sums of time that decay over `USUAL_MS`. */
  #observedMs = 0;
  #exceededMs = 0;

  /** Pays for one round. Returns false if the budget is used up. */
  take(now: number, windowMs: number): boolean {
    if (this.#usedShare(now, windowMs) >= 1) {
      this.#refusedAt = now;
      return false;
    }
    this.#burst.add(now, LIMITS.syncIntervalMs);
    if (isCardWindow(windowMs)) this.#wear.add(now, intervalOf(windowMs));
    return true;
  }

  /**
   * Pays for a sync that had nothing to send. Returns false if the app lastingly makes too many of those, or spends over
   * half of its time on them. Slowed down so, it would never make enough changes to use up its rounds.
   */
  takeCheck(now: number, waitedMs: number): boolean {
    this.#checks.add(now, Math.max(CHECK_INTERVAL_MS, Math.min(2 * waitedMs, LIMITS.syncIntervalMs)));
    if (this.#checks.at(now) < CHECK_BURST * CHECK_INTERVAL_MS) return true;
    this.#refusedAt = now;
    return false;
  }

  /** Notes the rounds that the app needed in the last `elapsedMs`, whether or not the standby was complete. */
  observe(now: number, elapsedMs: number, rounds: number, windowMs: number, isComplete = false): void {
    const recent = this.#demand.filter(({ at }) => now - at < LIMITS.rejoinQuietMs);
    this.#demand = rounds > 0 ? [...recent, { at: now, rounds }] : recent;
    const decay = Math.exp(-elapsedMs / USUAL_MS);
    this.#observedMs = decay * this.#observedMs + elapsedMs;
    this.#exceededMs = decay * this.#exceededMs + (isComplete || this.hasRoom(now, windowMs) ? 0 : elapsedMs);
  }

  /** Whether the budget could have paid for the last `rejoinQuietMs`, and has something left. */
  hasRoom(now: number, windowMs: number): boolean {
    const rounds = this.#demand.reduce((sum, each) => sum + each.rounds, 0);
    const affordable = LIMITS.rejoinQuietMs / intervalOf(windowMs) + SPARE_ROUNDS;
    const hasRefused = now - this.#refusedAt < LIMITS.rejoinQuietMs;
    return !hasRefused && rounds <= affordable && this.#usedShare(now, windowMs) < USED_SHARE_MAX;
  }

  isMostlyUnused(now: number, windowMs: number): boolean {
    return this.#usedShare(now, windowMs) < 1 / 2;
  }

  get isUsuallyExceeded(): boolean {
    return this.#observedMs >= OBSERVED_MS_MIN && 2 * this.#exceededMs > this.#observedMs;
  }

  #usedShare(now: number, windowMs: number): number {
    const ofBurst = this.#burst.at(now) / (LIMITS.syncBurst * LIMITS.syncIntervalMs);
    const ofWear = this.#wear.at(now) / (LIMITS.cardSyncBurst * LIMITS.cardSyncIntervalMs);
    return Math.max(ofBurst, isCardWindow(windowMs) ? ofWear : 0);
  }
}
