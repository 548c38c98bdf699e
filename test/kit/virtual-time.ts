/**
 * Virtual time beside real files, sockets and processes. The clock runs at its real rate while any of those is at work, and skips to the next timer
 * when the process is idle.
 */
import { syncBuiltinESMExports } from 'node:module';
import timers from 'node:timers';
import promises from 'node:timers/promises';
import { expect } from 'vitest';
import { eventCount, isIdle } from './idleness.ts';

/** For each idle millisecond. It bounds what a wait inside the kernel costs, such as a delayed TCP acknowledgement. */
const SKIP_MS_MAX = 50;
const BUSY_CHECK_MS = 10;

const realMono = performance.now.bind(performance);
const realWall = Date.now;
const realSleep = promises.setTimeout;
const realDeadline = AbortSignal.timeout.bind(AbortSignal);

/** Never reset, because the monotonic clock must not go back. */
let skippedMs = 0;
/** Undefined in real time. */
let session: { readonly skippedBeforeMs: number } | undefined;
const pending = new Set<Timer>();

const mono = (): number => realMono() + skippedMs;

/** It fires through a real timer unless `fireDue` is earlier, so it also works after the return to real time. */
class Timer {
  at = 0;
  readonly #work: () => void;
  readonly #delayMs: number;
  readonly #repeats: boolean;
  #real: NodeJS.Timeout | undefined;
  #isClosed = false;

  constructor(work: () => void, delayMs: number, repeats: boolean) {
    this.#work = work;
    this.#delayMs = delayMs >= 1 && delayMs < 2 ** 31 ? delayMs : 1;
    this.#repeats = repeats;
    this.refresh();
  }

  refresh(): this {
    if (this.#isClosed) return this;
    this.#disarm();
    this.at = mono() + this.#delayMs;
    this.#real = timers.setTimeout(() => this.fire(), this.#delayMs).unref();
    pending.add(this);
    return this;
  }

  fire(): void {
    if (this.#repeats) this.refresh();
    else this.#disarm();
    this.#work();
  }

  close(): void {
    this.#isClosed = true;
    this.#disarm();
  }

  ref(): this {
    return this;
  }

  unref(): this {
    return this;
  }

  #disarm(): void {
    timers.clearTimeout(this.#real);
    pending.delete(this);
  }
}

function starter(repeats: boolean) {
  return (work: (...input: unknown[]) => void, delayMs: number, ...input: unknown[]): Timer =>
    new Timer(() => work(...input), delayMs, repeats);
}

function clear(timer?: Timer | NodeJS.Timeout): void {
  if (timer instanceof Timer) timer.close();
  else timers.clearTimeout(timer);
}

function sleep(delayMs: number, value: unknown, { signal }: { signal?: AbortSignal } = {}): Promise<unknown> {
  return new Promise((resolve) => {
    const end = (): void => {
      timer.close();
      signal?.removeEventListener('abort', end);
      // Node's own function rejects with the error that callers expect.
      resolve(signal?.aborted ? realSleep(0, value, { signal }) : value);
    };
    const timer = new Timer(end, delayMs, false);
    if (signal?.aborted) end();
    else signal?.addEventListener('abort', end);
  });
}

function deadline(delayMs: number): AbortSignal {
  const controller = new AbortController();
  const abort = () => controller.abort(new DOMException('The operation was aborted due to timeout', 'TimeoutError'));
  setTimeout(abort, delayMs);
  return controller.signal;
}

/** Each gets an immediate, so that promise callbacks run between two timers. */
async function fireDue(): Promise<void> {
  const now = mono();
  const isDue = (timer: Timer): boolean => timer.at <= now && pending.has(timer);
  for (const timer of [...pending].filter(isDue).sort((a, b) => a.at - b.at))
    setImmediate(() => {
      if (isDue(timer)) timer.fire();
    });
  await promises.setImmediate();
}

function untilNextTimer(): number {
  let next = Infinity;
  for (const { at } of pending) next = Math.min(next, at);
  return Math.max(0, Math.ceil(next - mono()));
}

async function skipIdleTime(isCurrent: () => boolean): Promise<void> {
  while (isCurrent()) {
    await fireDue();
    const wasIdle = isIdle();
    const events = eventCount();
    await realSleep(wasIdle ? 1 : BUSY_CHECK_MS);
    // The event loop polls its sockets before it runs an immediate.
    await promises.setImmediate();
    const stayedIdle = wasIdle && eventCount() === events && isIdle();
    if (stayedIdle && isCurrent()) skippedMs += Math.min(untilNextTimer(), SKIP_MS_MAX);
  }
}

/** Benchmarks and long tests keep the machine's clock. So do files with `vi.mock`, which wait for their modules while they look idle. */
function isAllowed(): boolean {
  return process.env['ROBONET_VIRTUAL_TIME'] === '1' && !expect.getState().testPath?.endsWith('.long.test.ts');
}

/** It lasts until the test file ends. */
export function useVirtualTime(): void {
  if (session !== undefined || !isAllowed()) return;
  const own = { skippedBeforeMs: skippedMs };
  session = own;
  Object.assign(globalThis, {
    setTimeout: starter(false),
    setInterval: starter(true),
    clearTimeout: clear,
    clearInterval: clear,
  });
  Object.assign(promises, { setTimeout: sleep });
  syncBuiltinESMExports();
  AbortSignal.timeout = deadline;
  performance.now = mono;
  Date.now = () => realWall() + skippedMs - own.skippedBeforeMs;
  void skipIdleTime(() => session === own);
}

/** The wall clock goes back to the machine's. */
export function useRealTime(): void {
  if (session === undefined) return;
  session = undefined;
  pending.clear();
  Object.assign(globalThis, { setTimeout: timers.setTimeout, setInterval: timers.setInterval });
  Object.assign(promises, { setTimeout: realSleep });
  syncBuiltinESMExports();
  AbortSignal.timeout = realDeadline;
  Date.now = realWall;
}
