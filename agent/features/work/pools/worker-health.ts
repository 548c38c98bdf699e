/**
 * Measures a worker's speed, and gives it less work when it becomes slow or fails jobs that other workers complete.
 * Pure.
 */
import { formatDuration } from '#core/terminal/duration.ts';
import { POOL_LIMITS as LIMITS } from './public/limits.ts';

/**
 * The thresholds for a slow job: it takes more than `thanPeers` times as long as on other workers, `thanUsual` times as
 * long as usual on this worker, and `msMin`. A machine that was always slow is therefore healthy.
 */
const SLOW = { thanPeers: 6, thanUsual: 4, msMin: 200 };
/**
 * The penalty scores at which a worker gets less work, and is put on probation. A slow or wrongly failed job adds 1 to
 * the score, and a good job subtracts 0.5.
 */
const PENALTY = { reduced: 3, probation: 6 };
/**
 * The number of good jobs in a row that ends a worker's first probation. It doubles with each further probation, which
 * prevents oscillation.
 */
const TRIALS = 3;
const DOUBLINGS_MAX = 5;
/** Failures within this many milliseconds of each other are assumed to have one cause, such as a crash. */
const TOGETHER_MS = 5;
const REDUCED_PAUSE_MS = 1_000;

const average = (mean: number | null, value: number, weight: number): number =>
  mean === null ? value : mean + weight * (value - mean);

export class WorkerHealth {
  state: 'healthy' | 'reduced' | 'probation' = 'healthy';
  reason: string | null = null;
  meanMs: number | null = null;
  errorRate = 0;
  succeeded = 0;
  failed = 0;
  readonly #concurrency: number;
  #usualMs: number | null = null;
  #prefetch = 0;
  #penalty = 0;
  #streak = 0;
  #probations = 0;
  #pausedUntil = 0;
  /** The time up to which bad jobs have been counted, so that jobs which went wrong together are penalized once. */
  #countedUntil = -Infinity;

  constructor(concurrency: number) {
    this.#concurrency = concurrency;
  }

  /** Returns how many jobs the worker may hold now. */
  capacity(now: number): number {
    if (this.state === 'healthy') return this.#concurrency + this.#prefetch;
    if (now < this.#pausedUntil) return 0;
    return this.state === 'probation' ? 1 : Math.ceil(this.#concurrency / 2);
  }

  /**
   * Records a job that succeeded after `ms`. `peersMs` is the usual time of a job on the other workers, or null if that
   * is unknown.
   */
  onSuccess(ms: number, peersMs: number | null, now: number): void {
    this.succeeded += 1;
    this.errorRate = average(this.errorRate, 0, 0.1);
    this.meanMs = average(this.meanMs, ms, 0.3);
    this.#prefetch = Math.min(
      this.#prefetch + 1,
      LIMITS.prefetchMax,
      Math.floor((this.#concurrency * LIMITS.prefetchMs) / Math.max(this.meanMs, 0.001)),
    );
    if (
      peersMs !== null &&
      ms > Math.max(SLOW.msMin, SLOW.thanPeers * peersMs, SLOW.thanUsual * (this.#usualMs ?? Infinity))
    ) {
      if (now - ms >= this.#countedUntil - SLOW.msMin)
        this.#penalize(
          `slow: a job took ${formatDuration(Math.round(ms))}, against ${formatDuration(Math.ceil(peersMs))} on other workers`,
          now,
        );
      this.#countedUntil = now;
      return this.#pause(now);
    }
    this.#usualMs = average(this.#usualMs, ms, 0.1);
    this.#penalty = Math.max(0, this.#penalty - 0.5);
    this.#streak += 1;
    const trials = TRIALS * 2 ** Math.min(DOUBLINGS_MAX, this.#probations - 1);
    if (this.state === 'probation' ? this.#streak < trials : this.state === 'healthy' || this.#penalty > 0) return;
    this.state = 'healthy';
    this.reason = `recovered: ${String(this.#streak)} good jobs in a row`;
    this.#penalty = 0;
    this.#countedUntil = now;
  }

  /** Records a failed job. A failure alone adds no penalty, because the job itself may be at fault. */
  onFailure(now: number): void {
    this.failed += 1;
    this.errorRate = average(this.errorRate, 1, 0.1);
    this.#prefetch = 0;
    this.#pause(now);
  }

  /** Stops prefetching, because the worker returned a job that it could not start soon. */
  onRelease(): void {
    this.#prefetch = 0;
  }

  /** Penalizes this worker because the worker `other` completed a job that this worker failed at `failedAt`. */
  onContradiction(other: WorkerHealth, why: string, failedAt: number, now: number): void {
    // Jobs that fail at random on all workers are no evidence against this worker.
    if (failedAt <= this.#countedUntil + TOGETHER_MS || this.errorRate <= 2 * other.errorRate) return;
    this.#countedUntil = failedAt;
    this.#penalize(`wrong: it failed jobs that other workers completed (${why})`, now);
  }

  #penalize(reason: string, now: number): void {
    if (this.state === 'probation') return;
    this.#penalty += 1;
    if (this.#penalty < PENALTY.reduced) return;
    this.state = this.#penalty < PENALTY.probation ? 'reduced' : 'probation';
    this.reason = reason;
    if (this.state === 'probation') this.#probations += 1;
    this.#pause(now);
  }

  #pause(now: number): void {
    this.#streak = 0;
    if (this.state !== 'healthy')
      this.#pausedUntil = now + (this.state === 'probation' ? LIMITS.probationPauseMs : REDUCED_PAUSE_MS);
  }
}
