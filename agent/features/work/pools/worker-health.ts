/** Measures a worker's speed, and gives it less work when it becomes slow or wrong. Pure. */
import { formatDuration } from '#core/terminal/duration.ts';
import { POOL_LIMITS as LIMITS } from './public/limits.ts';

/** A job is slow if it takes this many times as long as on other workers and as it used to here. A machine that was always slow is healthy. */
const SLOW = { thanPeers: 6, thanUsual: 4, msMin: 200 };
/** A bad job adds 1 to the penalty, and a good one takes 0.5 off. */
const PENALTY = { reduced: 3, probation: 6 };
/** Good jobs in a row that end the first probation. Each further probation doubles it, which prevents oscillation. */
const TRIALS = 3;
const DOUBLINGS_MAX = 5;
/** Failures this close together have one cause, such as a crash. */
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
  /** Jobs that went wrong together count once. */
  #countedUntil = -Infinity;

  constructor(concurrency: number) {
    this.#concurrency = concurrency;
  }

  /** How many jobs it may hold now. */
  capacity(now: number): number {
    if (this.state === 'healthy') return this.#concurrency + this.#prefetch;
    if (now < this.#pausedUntil) return 0;
    return this.state === 'probation' ? 1 : Math.ceil(this.#concurrency / 2);
  }

  /** `peersMs` is the usual time of a job on the other workers. */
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

  /** The job may be at fault, so this alone is no penalty. */
  onFailure(now: number): void {
    this.failed += 1;
    this.errorRate = average(this.errorRate, 1, 0.1);
    this.#prefetch = 0;
    this.#pause(now);
  }

  /** It held a job that it could not start soon. */
  onRelease(): void {
    this.#prefetch = 0;
  }

  /** Another worker completed a job that this one failed at `failedAt`. */
  onContradiction(other: WorkerHealth, why: string, failedAt: number, now: number): void {
    // Jobs that fail at random everywhere say nothing about a worker.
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
