import type { Millis } from '#core/time/time.ts';
import type { Clock } from '#agent/platform/time/clock.ts';

/** How often a long timer checks the wall clock, because machines sleep and clocks are set. */
const CHECK_MS = 30_000;

/** A timer of any length on the node's wall clock. Returns the function that clears it. */
export function setWallTimer(clock: Clock, delayMs: Millis, callback: () => void): () => void {
  const deadline = clock.now().wall + delayMs;
  let timer: NodeJS.Timeout;
  const arm = (): void => {
    const leftMs = deadline - clock.now().wall;
    timer = clock.after(Math.min(Math.max(leftMs, 0), CHECK_MS), leftMs > CHECK_MS ? arm : callback);
  };
  arm();
  return () => clearTimeout(timer);
}
