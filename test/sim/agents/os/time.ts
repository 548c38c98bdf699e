/** Virtual time for the whole JavaScript process. It advances only when nothing else can run. */
import os from 'node:os';
import timers from 'node:timers/promises';
import { SortedList } from '#core/collections/sorted-list.ts';
import { currentProcess, type Process, runningProcess } from './processes.ts';

export const START_WALL = Date.UTC(2027, 0, 4, 12);
/** How long Linux takes until it starts the agent. */
const BOOT_MS = 20_000;
/** More timers than this at one instant are a busy loop. */
const TIMERS_PER_INSTANT_MAX = 200_000;
const realImmediate = setImmediate;

let time = 0;
let skipped = 0;
let timersSet = 0;
/** Timers with the same time fire in the order in which they were set. */
const emptyQueue = () => new SortedList<Timer>((a, b) => a.at < b.at || (a.at === b.at && a.order < b.order));
let queue = emptyQueue();

/** Milliseconds since the run began, without the skipped ones. */
export const now = (): number => time;
export const skippedMs = (): number => skipped;
/** What a correct clock shows. */
export const trueWall = (): number => START_WALL + time + skipped;
export const wallNow = (): number => trueWall() + (runningProcess()?.host.wallOffsetMs ?? 0);

export class Timer {
  at = 0;
  order = 0;
  repeats = false;
  /** A skip brings it nearer. Any other timer keeps the delay that it has left. */
  countsSkips = false;
  isQueued = false;
  readonly owner: Process;
  readonly work: () => void;
  readonly #delayMs: number;

  constructor(owner: Process, delayMs: number, work: () => void) {
    this.owner = owner;
    this.work = work;
    this.#delayMs = delayMs;
    this.refresh();
  }

  refresh(at = time + this.#delayMs): this {
    this.cancel();
    this.at = at;
    this.isQueued = true;
    timersSet += 1;
    this.order = timersSet;
    queue.add(this);
    return this;
  }

  cancel(): void {
    if (this.isQueued) queue.delete(this);
    this.isQueued = false;
  }

  ref(): this {
    return this;
  }

  unref(): this {
    return this;
  }
}

export function sleep(delayMs: number): Promise<void> {
  return new Promise((resolve) => {
    new Timer(currentProcess(), Math.ceil(delayMs), resolve);
  });
}

/** Advances the wall clock and the monotonic clock at once. A timer that was due meanwhile fires now, and only once. */
export function skip(spanMs: number): void {
  skipped += spanMs;
  const nearer = [...queue.values()].filter(({ countsSkips }) => countsSkips);
  for (const timer of nearer) timer.refresh(Math.max(time, timer.at - spanMs));
}

/** Runs `work` from time 0 until it settles. `onCrash` gets what a timer throws. */
export function runInVirtualTime<Result>(
  main: Process,
  work: () => Promise<Result>,
  onCrash: (error: unknown) => void,
): Promise<Result> {
  time = 0;
  skipped = 0;
  for (const timer of queue.values()) timer.isQueued = false;
  queue = emptyQueue();
  return new Promise((resolve, reject) => {
    let isDone = false;
    let firedNow = 0;
    const fireNext = (): void => {
      if (isDone) return;
      const timer = queue.values().next().value;
      firedNow = timer?.at === time ? firedNow + 1 : 0;
      if (timer === undefined || firedNow > TIMERS_PER_INSTANT_MAX) {
        isDone = true;
        return reject(new Error(`time stands still at ${time} ms: ${timer?.work.toString() ?? 'nothing is due'}`));
      }
      timer.cancel();
      time = timer.at;
      fire(timer, onCrash);
    };
    // Node runs all promise callbacks between two immediates, also within one turn of its event loop.
    const turn = (): void => {
      for (let count = 0; count < 256; count += 1) realImmediate(fireNext);
      if (!isDone) realImmediate(turn);
    };
    const result = main.run(work).finally(() => {
      isDone = true;
    });
    result.then(resolve, reject);
    turn();
  });
}

function fire(timer: Timer, onCrash: (error: unknown) => void): void {
  const { owner } = timer;
  if (owner.isKilled) return;
  if (owner.stalledUntil > time) return void timer.refresh(owner.stalledUntil);
  if (timer.repeats) timer.refresh();
  try {
    owner.run(timer.work);
  } catch (error) {
    owner.run(() => onCrash(error));
  }
}

function abortableSleep(delayMs: number, value: unknown, { signal }: { signal?: AbortSignal } = {}): Promise<unknown> {
  return new Promise((resolve, reject) => {
    const abort = (): void => {
      clearTimeout(timer);
      const error = new Error('The operation was aborted', { cause: signal?.reason });
      reject(Object.assign(error, { name: 'AbortError', code: 'ABORT_ERR' }));
    };
    const timer = setTimeout(() => {
      signal?.removeEventListener('abort', abort);
      resolve(value);
    }, delayMs);
    if (signal?.aborted) abort();
    else signal?.addEventListener('abort', abort, { once: true });
  });
}

function startTimer(work, delayMs: number, input: unknown[]): Timer {
  return new Timer(currentProcess(), delayMs, input.length === 0 ? work : () => work(...input));
}

function timerFunctions(countsSkips: boolean) {
  const start =
    (repeats: boolean) =>
    (work, delayMs: number, ...input) => {
      const timer = startTimer(work, delayMs >= 1 && delayMs < 2 ** 31 ? Math.ceil(delayMs) : 1, input);
      timer.repeats = repeats;
      timer.countsSkips = countsSkips;
      return timer;
    };
  return { setTimeout: start(false), setInterval: start(true) };
}

const monoWithoutSkips = (): number => 100 + time - (runningProcess()?.startedAt ?? 0);

/** For code that takes silence for a failure. No heartbeat is sent during a skip, so none may be missed. */
export const withoutSkips = { ...timerFunctions(false), performance: { now: monoWithoutSkips } };

export function installTime(): void {
  const cancel = (timer?: Timer): void => timer?.cancel();
  Object.assign(globalThis, {
    ...timerFunctions(true),
    setImmediate: (work, ...input) => startTimer(work, 0, input),
    clearTimeout: cancel,
    clearInterval: cancel,
    clearImmediate: cancel,
  });
  Object.assign(timers, { setTimeout: abortableSleep, setImmediate: () => sleep(0) });
  AbortSignal.timeout = (delayMs) => {
    const controller = new AbortController();
    withoutSkips.setTimeout(
      () => controller.abort(new DOMException('The operation timed out', 'TimeoutError')),
      delayMs,
    );
    return controller.signal;
  };
  Date.now = wallNow;
  performance.now = () => monoWithoutSkips() + skipped - (runningProcess()?.skippedAtStart ?? 0);
  process.uptime = () => performance.now() / 1_000;
  // The leases of volumes use it.
  os.uptime = () => (BOOT_MS + time - currentProcess().host.bootedAt) / 1_000;
}
