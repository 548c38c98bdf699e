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

/** Lets a loop sleep until a delay passes or something changes. A wake-up while it is awake skips its next sleep. */
export class Wakeup {
  #isDue = false;
  #resolve: (() => void) | undefined;

  readonly wake = (): void => {
    this.#isDue = true;
    this.#resolve?.();
  };

  /** Also returns when `signal` aborts. */
  async sleep(realMs: Millis, signal: AbortSignal): Promise<void> {
    if (!this.#isDue && !signal.aborted) {
      const timer = setTimeout(this.wake, realMs);
      signal.addEventListener('abort', this.wake);
      await new Promise<void>((resolve) => {
        this.#resolve = resolve;
      });
      signal.removeEventListener('abort', this.wake);
      clearTimeout(timer);
    }
    this.#isDue = false;
  }
}
