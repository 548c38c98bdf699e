/** An ordered set, kept in chunks so that an insertion costs the same in a large set as in a small one. */
const CHUNK_ITEMS_MAX = 512;

/** Returns the index of the first item for which `before` is false, by binary search. */
export function partitionPoint<Item>(items: readonly Item[], before: (item: Item) => boolean): number {
  let low = 0;
  let high = items.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (before(items[middle] as Item)) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** An ordered set, stored as a list of sorted chunks. Invariant: no chunk is empty. */
export class SortedList<Item> {
  readonly #chunks: Item[][] = [];
  readonly #isBefore: (a: Item, b: Item) => boolean;

  constructor(isBefore: (a: Item, b: Item) => boolean) {
    this.#isBefore = isBefore;
  }

  /** Inserts an item, which must not be in the set yet. */
  add(item: Item): void {
    const { index, chunk, offset } = this.#find(item);
    if (this.#chunks.length === 0) this.#chunks.push(chunk);
    chunk.splice(offset, 0, item);
    if (chunk.length > CHUNK_ITEMS_MAX) this.#chunks.splice(index + 1, 0, chunk.splice(CHUNK_ITEMS_MAX / 2));
  }

  /** Removes an item, which must be in the set. */
  delete(item: Item): void {
    const { index, chunk, offset } = this.#find(item);
    chunk.splice(offset, 1);
    if (chunk.length === 0) this.#chunks.splice(index, 1);
  }

  /**
   * Yields the items in order, skipping those that sort before `first`. The set must not change during the iteration.
   */
  *values(first?: Item): Generator<Item> {
    for (
      let { index, offset } = first === undefined ? { index: 0, offset: 0 } : this.#find(first);
      index < this.#chunks.length;
      index += 1, offset = 0
    )
      for (const chunk = this.#chunks[index] ?? []; offset < chunk.length; offset += 1) yield chunk[offset] as Item;
  }

  #find(item: Item): { readonly index: number; readonly chunk: Item[]; readonly offset: number } {
    const index = Math.max(0, partitionPoint(this.#chunks, (items) => !this.#isBefore(item, items[0] as Item)) - 1);
    const chunk = this.#chunks[index] ?? [];
    return { index, chunk, offset: partitionPoint(chunk, (other) => this.#isBefore(other, item)) };
  }
}
