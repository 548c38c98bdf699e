/** Simulated processes share one JavaScript heap. `AsyncLocalStorage` tells which of them is running. */
import { AsyncLocalStorage } from 'node:async_hooks';
import type { Rng } from '#core/random/random.ts';

/** What the processes of one machine share. */
export interface Host {
  readonly name: string;
  readonly address: string;
  /** The real folder that they see as `/`. */
  readonly root: string;
  readonly isOn: boolean;
  /** In virtual time. */
  readonly bootedAt: number;
  readonly wallOffsetMs: number;
}

const running = new AsyncLocalStorage<Process>();

export class Process {
  /** Its timers never fire, and its calls to the system throw. */
  isKilled = false;
  /** It runs nothing before this virtual time. */
  stalledUntil = 0;
  /** Each closes something that it has open. */
  readonly resources = new Set<() => void>();
  readonly host: Host;
  readonly rng: Rng;
  readonly startedAt: number;
  /** The time that the run had skipped by then. */
  readonly skippedAtStart: number;

  constructor(host: Host, rng: Rng, startedAt: number, skippedAtStart = 0) {
    this.host = host;
    this.rng = rng;
    this.startedAt = startedAt;
    this.skippedAtStart = skippedAtStart;
  }

  run<Result>(work: () => Result): Result {
    return running.run(this, work);
  }

  kill(): void {
    this.isKilled = true;
    for (const close of [...this.resources]) this.run(close);
    this.resources.clear();
  }
}

/** Undefined outside a run. */
export const runningProcess = (): Process | undefined => running.getStore();

export function currentProcess(): Process {
  const current = running.getStore();
  if (current === undefined) throw new Error('no simulated process is running');
  return current;
}

export function systemError(code: string, text: string): Error {
  return Object.assign(new Error(`${code}: ${text}`), { code });
}
