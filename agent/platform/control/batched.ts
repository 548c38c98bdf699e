import { setImmediate } from 'node:timers/promises';

/** Joins the calls of one turn of the event loop into one call of `work`, which returns the results in their order. */
export function batched<Item, Result>(
  work: (items: readonly Item[]) => Promise<readonly Result[]>,
): (item: Item) => Promise<Result | undefined> {
  let waiting: Item[] = [];
  let results: Promise<readonly Result[]>;
  const flush = (): Promise<readonly Result[]> => {
    const items = waiting;
    waiting = [];
    return work(items);
  };
  return async (item) => {
    const index = waiting.push(item) - 1;
    if (index === 0) results = setImmediate().then(flush);
    return (await results)[index];
  };
}
