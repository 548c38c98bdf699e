import { setImmediate as nextTurn } from 'node:timers/promises';

/**
 * The size in characters at which a batch is closed. It is well below the limit of one call or stream message, even if
 * every character takes three bytes.
 */
const BATCH_WEIGHT_MAX = 48 * 1024;
const ITEM_WEIGHT = 32;

/** Splits items into batches that fit one message. `weigh` returns an item's characters. */
export function* batchesOf<Item>(items: Iterable<Item>, weigh: (item: Item) => number): Generator<Item[]> {
  let batch: Item[] = [];
  let weight: number = 0;
  for (const item of items) {
    batch.push(item);
    weight += ITEM_WEIGHT + weigh(item);
    if (weight < BATCH_WEIGHT_MAX) continue;
    yield batch;
    batch = [];
    weight = 0;
  }
  if (batch.length > 0) yield batch;
}

/**
 * A queue with one reader. The items that are pushed during one turn of the event loop reach the reader together, in
 * batches.
 */
export class Channel<Item> implements AsyncIterable<Item[]> {
  readonly #weigh: (item: Item) => number;
  #items: Item[] = [];
  #wake: (() => void) | undefined;
  #end: { readonly error: unknown } | undefined;

  constructor(weigh: (item: Item) => number) {
    this.#weigh = weigh;
  }

  push(item: Item): void {
    if (this.#end !== undefined) return;
    this.#items.push(item);
    this.#notify();
  }

  /** Ends the queue. The reader still gets the remaining items, and then `error` is thrown if one was given. */
  close(error?: unknown): void {
    this.#end ??= { error };
    this.#notify();
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<Item[]> {
    while (this.#items.length > 0 || this.#end === undefined) {
      if (this.#items.length === 0)
        await new Promise<void>((resolve) => {
          this.#wake = resolve;
        });
      await nextTurn();
      const items = this.#items;
      this.#items = [];
      yield* batchesOf(items, this.#weigh);
    }
    if (this.#end.error !== undefined) throw this.#end.error as Error;
  }

  #notify(): void {
    this.#wake?.();
    this.#wake = undefined;
  }
}
