/**
 * Returns memory to the system after the start and after heavy work. V8 collects its old space when that fills up. The heap of an idle
 * agent never does, so garbage would stay resident for days.
 */
import { flushingBytecode, settleEngine } from '#agent/runtime/engine-settings.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { garbageCollector } from '#core/node/garbage-collector.ts';
import { nextBackoffMs } from '#core/time/backoff.ts';
import { MINUTE, SECOND } from '#core/time/time.ts';

const MIB = 1024 * 1024;
/**
 * The delay from the agent's start to the first garbage collection. Founding, joining and the first hardware scan are
 * over by then.
 */
const FIRST_MS = 10 * SECOND;
const LOOK_MS = 20 * SECOND;
/**
 * The memory growth that causes a garbage collection at the next check. A collection pauses the agent for some fifty
 * milliseconds, and a small board five times as long.
 */
const GROWTH_BYTES_LARGE = 16 * MIB;
/**
 * The memory growth that causes a garbage collection after a backoff, which grows with each collection and resets
 * after work.
 */
const GROWTH_BYTES_SMALL = 2 * MIB;
const BACK_OFF_MS_MIN = LOOK_MS;
/** The backoff after the first collection that follows work. A collection costs as much CPU time as ten idle seconds. */
const BACK_OFF_MS_SECOND = 160 * SECOND;
const BACK_OFF_MS_MAX = 10 * MINUTE;
/**
 * The CPU use, as a share of one core, above which no garbage collection is forced. A busy agent's heap is in use
 * anyway.
 */
const BUSY_SHARE_MAX = 0.1;

export interface HeapReading {
  readonly residentBytes: number;
  /** CPU time since the last reading, as a share of one core. */
  readonly busyShare: number;
}

export class HeapCare {
  readonly #collect: () => void;
  readonly #read: () => HeapReading;
  readonly #timers: readonly NodeJS.Timeout[];
  /** The least resident memory since the last collection. V8 unmaps pages some time after it. */
  #lowestBytes = Infinity;
  #sinceMs = 0;
  #backOffMs = BACK_OFF_MS_MIN;

  constructor(collect = collectAll, read = reader()) {
    this.#collect = collect;
    this.#read = read;
    this.#timers = [systemClock.after(FIRST_MS, this.#first).unref(), systemClock.every(LOOK_MS, this.#look).unref()];
  }

  stop(): void {
    for (const timer of this.#timers) clearTimeout(timer);
  }

  readonly #first = (): void => {
    settleEngine();
    flushingBytecode(() => this.#release());
  };

  readonly #look = (): void => {
    const { residentBytes, busyShare } = this.#read();
    this.#sinceMs += LOOK_MS;
    this.#lowestBytes = Math.min(this.#lowestBytes, residentBytes);
    const growthBytes = residentBytes - this.#lowestBytes;
    if (busyShare > BUSY_SHARE_MAX || growthBytes >= GROWTH_BYTES_LARGE) this.#backOffMs = BACK_OFF_MS_MIN;
    if (busyShare > BUSY_SHARE_MAX || growthBytes < GROWTH_BYTES_SMALL || this.#sinceMs < this.#backOffMs) return;
    this.#backOffMs = Math.max(BACK_OFF_MS_SECOND, nextBackoffMs(this.#backOffMs, BACK_OFF_MS_MAX));
    this.#release();
  };

  #release(): void {
    this.#collect();
    this.#lowestBytes = this.#read().residentBytes;
    this.#sinceMs = 0;
  }
}

/** Runs a full garbage collection, in the only V8 mode that also returns the emptied pages to the system. */
export function collectAll(): void {
  garbageCollector()({ type: 'major', execution: 'sync', flavor: 'last-resort' });
}

function reader(): () => HeapReading {
  let last = { at: systemClock.mono(), cpuMs: 0 };
  return () => {
    const { user, system } = process.cpuUsage();
    const now = { at: systemClock.mono(), cpuMs: (user + system) / 1_000 };
    const busyShare = (now.cpuMs - last.cpuMs) / (now.at - last.at);
    last = now;
    return { residentBytes: process.memoryUsage.rss(), busyShare };
  };
}
