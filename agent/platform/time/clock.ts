/** The agent's source of time and timers. A test forbids the globals in the rest of `agent/`. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Instant, Millis } from '#core/time/time.ts';
import type { DriverClock } from '#mesh/driver/clock.ts';

/** A running timer, which `clearTimeout` cancels. */
export type Timer = NodeJS.Timeout;

export interface Clock extends DriverClock {
  /** Returns the monotonic time, which never goes back. Use it for durations and deadlines. */
  mono(this: void): Millis;
  /** Returns this machine's time in milliseconds since 1970, which may be wrong by years and may jump. */
  wall(this: void): Millis;
  after(delayMs: Millis, callback: () => void): Timer;
  /**
   * Calls `callback` at an interval. Use it only for work that cannot fail; other work belongs in `platform.loop`,
   * which reports failures.
   */
  every(intervalMs: Millis, callback: () => void): Timer;
  /**
   * Resolves after the delay, or rejects when `signal` aborts. With `ref: false` it does not keep the process alive.
   */
  sleep(
    this: void,
    delayMs: Millis,
    options?: { readonly signal?: AbortSignal | undefined; readonly ref?: boolean },
  ): Promise<void>;
}

/** `platform.clock`. The test setting `clock_rate` speeds it up. */
export interface MeshClock extends Clock {
  /** The wall time of the majority of the nodes. Use it for dates that decide what is deleted. */
  agreedWall(): Promise<Millis>;
}

export function createClock(source: DriverClock): Clock {
  const clock: Clock = {
    rate: source.rate,
    now: (): Instant => source.now(),
    realDelay: (span) => source.realDelay(span),
    mono: () => clock.now().mono,
    wall: () => clock.now().wall,
    after: (delayMs, callback) => setTimeout(callback, source.realDelay(delayMs)),
    every: (intervalMs, callback) => setInterval(callback, source.realDelay(intervalMs)),
    sleep: (delayMs, options) => sleep(source.realDelay(delayMs), undefined, options),
  };
  return clock;
}

const mono = (): Millis => performance.now();
const wall = (): Millis => Date.now();

/** The real clock, which ignores `clock_rate`. Use it in commands, and to wait for processes, disks and the network. */
export const systemClock: Clock = {
  ...createClock({ rate: 1, now: () => ({ mono: mono(), wall: wall() }), realDelay: (span) => span }),
  mono,
  wall,
};
