/** Counts this node's running time across restarts, so that a wrong wall clock cannot make anything expire early. */
import { type Instant, HOUR, type Millis, MINUTE } from '#core/time/time.ts';

/** From running time `from` on, the wall clock read at least running time plus `offset`. */
type Period = readonly [from: Millis, offset: Millis];

export interface RetentionRecord {
  readonly elapsed: Millis;
  readonly periods: readonly Period[];
}

const PERIODS_MAX = 200;
/** The smallest change of the wall clock that counts as a jump. Smaller changes are drift. */
const STEP_MS_MIN = MINUTE;
/**
 * The interval at which the running time is saved. A crash loses at most this much of it, which only delays deletions.
 */
const SAVE_MS = HOUR;

export class Retention {
  readonly #clock: { now(): Instant };
  readonly #save: (record: RetentionRecord) => void;
  readonly #base: Millis;
  readonly #periods: Period[];
  #savedAt: Millis;

  constructor(
    clock: { now(): Instant },
    saved: RetentionRecord = { elapsed: 0, periods: [] },
    save: (record: RetentionRecord) => void = () => undefined,
  ) {
    this.#clock = clock;
    this.#save = save;
    this.#base = saved.elapsed - clock.now().mono;
    this.#periods = [...saved.periods];
    this.#savedAt = saved.elapsed;
    this.elapsed();
  }

  /** Milliseconds that the agent has run on this node, without sleep. Store it when you first see a record that is to expire. */
  elapsed(): Millis {
    const { mono, wall } = this.#clock.now();
    const elapsed = Math.round(this.#base + mono);
    const last = this.#periods.at(-1);
    const isStep = last === undefined || Math.abs(wall - elapsed - last[1]) > STEP_MS_MIN;
    if (isStep) this.#addPeriod([elapsed, wall - elapsed]);
    if (isStep || elapsed - this.#savedAt >= SAVE_MS) this.#write(elapsed);
    return elapsed;
  }

  /**
   * Whether a record from another node is older than `keptMs`, both by its wall time `at` and by this node's running
   * time. `seenAt` is the value of `elapsed()` when this node first saw it.
   */
  hasExpired({ at, seenAt }: { readonly at: number; readonly seenAt: Millis }, keptMs: Millis): boolean {
    return this.elapsed() - seenAt >= keptMs && this.#clock.now().wall - at >= keptMs;
  }

  /**
   * Returns the wall time before which records that this node dated have expired. It is the lowest reading of the wall
   * clock in the last `keptMs` of running time, and at least `keptMs` ago. 0 while the node has not run that long.
   */
  cutoff(keptMs: Millis): number {
    const start = this.elapsed() - keptMs;
    if (start < (this.#periods[0]?.[0] ?? 0)) return 0;
    const readings = this.#periods.flatMap(([from, offset], index) =>
      (this.#periods[index + 1]?.[0] ?? Infinity) <= start ? [] : [Math.max(from, start) + offset],
    );
    return Math.max(0, Math.min(this.#clock.now().wall - keptMs, ...readings));
  }

  flush(): void {
    this.#write(this.elapsed());
  }

  #write(elapsed: Millis): void {
    this.#savedAt = elapsed;
    this.#save({ elapsed, periods: this.#periods });
  }

  /**
   * Records a jump of the wall clock. Beyond the limit, the two neighbouring periods that span the least time merge,
   * keeping the lower offset.
   */
  #addPeriod(period: Period): void {
    const periods = this.#periods;
    if (periods.push(period) <= PERIODS_MAX) return;
    const spans = periods.slice(2).map(([from], index) => from - (periods[index]?.[0] ?? 0));
    const index = spans.indexOf(Math.min(...spans));
    const pair = periods.slice(index, index + 2);
    periods.splice(index, 2, [pair[0]?.[0] ?? 0, Math.min(...pair.map(([, offset]) => offset))]);
  }
}
