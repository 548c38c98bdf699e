/** Which of several wall clocks are right. */
import type { Millis } from './time.ts';

/** Before the first release, so a clock that reads less was never set. */
export const EARLIEST_WALL = Date.UTC(2025, 0, 1);

/** All clocks are read at the same instant. */
export interface WallClock {
  readonly wall: Millis;
  readonly hasNetworkTime?: boolean;
}

/** The clocks with which the most others agree; between equal groups, those with network time. If they disagree, there is no majority. */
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

/** What `own` reads, unless it is outvoted. */
export function majorityWall(own: WallClock, others: readonly WallClock[], toleranceMs: Millis): Millis {
  const right = majorityClocks([own, ...others], toleranceMs);
  return right.some(({ wall }) => Math.abs(wall - own.wall) <= toleranceMs) ? own.wall : (right[0] ?? own).wall;
}
