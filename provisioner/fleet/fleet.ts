/** Runs work for many hosts in parallel, a limited number at a time. Results keep the order of the hosts. */
import { isFault } from '#core/errors/fault.ts';

/**
 * Maps the items with at most `parallel` calls running at once. An exception that is not a `Fault` is a bug, and stops
 * further calls from starting.
 */
export async function inParallel<Item, Result>(
  items: readonly Item[],
  parallel: number,
  act: (item: Item) => Promise<Result>,
): Promise<readonly Result[]> {
  const results = new Map<number, Result>();
  const queue = [...items.entries()];
  let bug: unknown = null;
  const worker = async (): Promise<void> => {
    for (let next = queue.shift(); next !== undefined && bug === null; next = queue.shift()) {
      try {
        results.set(next[0], await act(next[1]));
      } catch (error) {
        if (!isFault(error)) bug = error;
        throw error;
      }
    }
  };
  await Promise.all(Array.from({ length: Math.max(1, Math.min(parallel, items.length)) }, worker));
  return items.flatMap((_, index) => {
    const result = results.get(index);
    return result === undefined ? [] : [result];
  });
}

export type SerialQueue = <Result>(work: () => Promise<Result>) => Promise<Result>;

/** Creates a queue that runs functions one after another, whether or not earlier ones fail. */
export function serialQueue(): SerialQueue {
  let last: Promise<unknown> = Promise.resolve();
  return (work) => {
    const result = last.then(work);
    last = result.catch(() => undefined);
    return result;
  };
}
