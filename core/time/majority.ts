/** Decides by majority which of several wall clocks are correct. */
import type { Millis } from './time.ts';

/** A time before the first release. A clock that reads less has never been set. */
export const EARLIEST_WALL = Date.UTC(2025, 0, 1);

/** One reading of a wall clock. Readings that are compared must be taken at the same instant. */
export interface WallClock {
  readonly wall: Millis;
  readonly hasNetworkTime?: boolean;
}

/**
 * Returns the clocks that agree with the most other clocks within the tolerance. In a tie, clocks with network time
 * win. If the returned clocks disagree with each other, there is no majority.
 */
export function majorityClocks<Clock extends WallClock>(
  clocks: readonly Clock[],
  toleranceMs: Millis,
): readonly Clock[] {
  const set = clocks.filter(({ wall }) => wall >= EARLIEST_WALL);
  const weights = set.map(
    (one) =>
      set.filter(({ wall }) => Math.abs(wall - one.wall) <= toleranceMs).length +
      (one.hasNetworkTime === true ? 0.5 : 0),
  );
  const heaviest = Math.max(...weights);
  return set.filter((_, index) => weights[index] === heaviest);
}

/** Returns the time of the `own` clock if it agrees with the majority of clocks, and otherwise the majority's time. */
export function majorityWall(own: WallClock, others: readonly WallClock[], toleranceMs: Millis): Millis {
  const right = majorityClocks([own, ...others], toleranceMs);
  return right.some(({ wall }) => Math.abs(wall - own.wall) <= toleranceMs) ? own.wall : (right[0] ?? own).wall;
}
