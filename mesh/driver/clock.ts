/**
 * A node's real clock: monotonic and wall time, optionally sped up for tests. The monotonic clock stops during suspend, which shows as a jump between the two.
 */
import { performance } from 'node:perf_hooks';
import type { Instant, Millis } from '#core/time/time.ts';

/** The driver's source of time. */
export interface DriverClock {
  now(): Instant;
  /** Converts a duration on this clock, which tests may speed up, to real milliseconds. */
  realDelay(span: Millis): Millis;
  readonly rate: number;
}

/** The operating system's clocks; both run `rate` times as fast from the moment of creation on. */
export function createSystemClock(rate = 1): DriverClock {
  const monoStart = performance.now();
  const wallStart = Date.now();
  if (rate === 1)
    return { rate, now: () => ({ mono: performance.now(), wall: Date.now() }), realDelay: (span) => span };
  return {
    rate,
    now: () => {
      const mono = performance.now();
      return {
        mono: monoStart + (mono - monoStart) * rate,
        wall: Math.round(wallStart + (Date.now() - wallStart) * rate),
      };
    },
    realDelay: (span) => span / rate,
  };
}

/** Measures how far the wall clock has moved against the monotonic one between two readings: suspend, VM snapshot or clock step. */
export class JumpDetector {
  #last: Instant;

  constructor(now: Instant) {
    this.#last = now;
  }

  /** The signed jump in milliseconds since the last check. */
  look(now: Instant): Millis {
    const jump = now.wall - this.#last.wall - (now.mono - this.#last.mono);
    this.#last = now;
    return jump;
  }
}
