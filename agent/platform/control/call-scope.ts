/** Tracks the write guard of the running API call, which the store consults before each direct write. */
import { AsyncLocalStorage } from 'node:async_hooks';
import { outsideDryRun } from './dry-run.ts';

/** Throws if the call may not write this key of the store. */
export type WriteGuard = (key: string) => void;

/**
 * The write guard of the current call. Timers that a handler starts inherit the scope, so the guard is removed when the
 * call ends.
 */
const scopes = new AsyncLocalStorage<{ guard: WriteGuard | undefined } | undefined>();

export async function withWriteGuard<Result>(guard: WriteGuard, work: () => Result): Promise<Awaited<Result>> {
  const scope: { guard: WriteGuard | undefined } = { guard };
  try {
    return await scopes.run(scope, work);
  } finally {
    scope.guard = undefined;
  }
}

/**
 * Wraps a stream so that each item is produced under the guard. A generator would otherwise run in its consumer's
 * scope.
 */
export function streamWithWriteGuard<Item>(guard: WriteGuard, items: AsyncIterable<Item>): AsyncIterableIterator<Item> {
  const iterator = items[Symbol.asyncIterator]();
  return {
    next: () => withWriteGuard(guard, () => iterator.next()),
    return: async () => (await iterator.return?.()) ?? { done: true, value: undefined },
    [Symbol.asyncIterator]() {
      return this;
    },
  };
}

export function guardWrite(key: string): void {
  scopes.getStore()?.guard?.(key);
}

/**
 * Runs `work` without the current call's write guard. Use it for the agent's own work that outlasts the call, such as a
 * loop or an operation.
 */
export function withoutWriteGuard<Result>(work: () => Result): Result {
  return scopes.getStore()?.guard === undefined ? work() : scopes.run(undefined, work);
}

/**
 * Runs `work` without the current call's write guard and dry-run scope. Use it for a step that also drives the agent's
 * own work.
 */
export function outsideCall<Result>(work: () => Result): Result {
  return scopes.getStore()?.guard === undefined
    ? outsideDryRun(work)
    : scopes.run(undefined, outsideDryRun<Result>, work);
}
