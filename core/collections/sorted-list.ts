/** An ordered set, kept in chunks so that an insertion costs the same in a large set as in a small one. */
const CHUNK_ITEMS_MAX = 512;

/** Binary search: the index of the first item that is not `before`. */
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

/** No chunk is empty. */
export class SortedList<Item> {
  readonly #chunks: Item[][] = [];
  readonly #isBefore: (a: Item, b: Item) => boolean;

  constructor(isBefore: (a: Item, b: Item) => boolean) {
    this.#isBefore = isBefore;
  }

  /** The item must not be in the set. */
  add(item: Item): void {
    const { index, chunk, offset } = this.#find(item);
    if (this.#chunks.length === 0) this.#chunks.push(chunk);
    chunk.splice(offset, 0, item);
    if (chunk.length > CHUNK_ITEMS_MAX) this.#chunks.splice(index + 1, 0, chunk.splice(CHUNK_ITEMS_MAX / 2));
  }

  /** The item must be in the set. */
  delete(item: Item): void {
    const { index, chunk, offset } = this.#find(item);
    chunk.splice(offset, 1);
    if (chunk.length === 0) this.#chunks.splice(index, 1);
  }

  /** In order, leaving out the items before `first`. The set must not change meanwhile. */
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
