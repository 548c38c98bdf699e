/** The agent's source of time and timers. A test forbids the globals in the rest of `agent/`. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Instant, Millis } from '#core/time/time.ts';
import type { DriverClock } from '#mesh/driver/clock.ts';

/** Cancel it with `clearTimeout`. */
export type Timer = NodeJS.Timeout;

export interface Clock extends DriverClock {
  /** For durations and deadlines. It never goes back. */
  mono(this: void): Millis;
  /** Since 1970 according to this machine, which may be wrong by years and may jump. */
  wall(this: void): Millis;
  after(delayMs: Millis, callback: () => void): Timer;
  /** For work that cannot fail. Other work belongs in `platform.loop`, which reports failures. */
  every(intervalMs: Millis, callback: () => void): Timer;
  /** Rejects when `signal` aborts. With `ref: false` it does not keep the process alive. */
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

/** Ignores `clock_rate`: for commands, and for waiting on processes, disks and the network. */
export const systemClock: Clock = {
  ...createClock({ rate: 1, now: () => ({ mono: mono(), wall: wall() }), realDelay: (span) => span }),
  mono,
  wall,
};
