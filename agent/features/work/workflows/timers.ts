import type { Millis } from '#core/time/time.ts';
import type { DriverClock } from '#mesh/driver/clock.ts';

/** Long timers look at the wall clock this often, because machines sleep and clocks are set. */
const CHECK_MS = 30_000;

/** A timer of any length on the node's wall clock. Returns the function that clears it. */
export function setWallTimer(clock: DriverClock, delayMs: Millis, callback: () => void): () => void {
  const deadline = clock.now().wall + delayMs;
  let timer: NodeJS.Timeout;
  const arm = (): void => {
    const leftMs = deadline - clock.now().wall;
    timer = setTimeout(leftMs > CHECK_MS ? arm : callback, clock.realDelay(Math.min(Math.max(leftMs, 0), CHECK_MS)));
  };
  arm();
  return () => clearTimeout(timer);
}
