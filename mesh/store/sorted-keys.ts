/** An ordered set of keys, kept in chunks so that an insertion costs the same in a large store as in a small one. */
const CHUNK_KEYS_MAX = 512;

/** Binary search: the index of the first item that is not `before`. */
export function partitionPoint<Item>(items: readonly Item[], before: (item: Item) => boolean): number {
  let [low, high] = [0, items.length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (before(items[middle] as Item)) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** Ordered by UTF-16 code units. No chunk is empty. */
export class SortedKeys {
  readonly #chunks: string[][] = [];

  /** The key must not be in the set. */
  add(key: string): void {
    const { index, chunk, offset } = this.#find(key);
    if (this.#chunks.length === 0) this.#chunks.push(chunk);
    chunk.splice(offset, 0, key);
    if (chunk.length > CHUNK_KEYS_MAX) this.#chunks.splice(index + 1, 0, chunk.splice(CHUNK_KEYS_MAX / 2));
  }

  /** The key must be in the set. */
  delete(key: string): void {
    const { index, chunk, offset } = this.#find(key);
    chunk.splice(offset, 1);
    if (chunk.length === 0) this.#chunks.splice(index, 1);
  }

  /** Up to `limit` keys that have the prefix and sort after `after`. */
  range(prefix: string, after: string, limit: number): readonly string[] {
    const keys: string[] = [];
    const start = this.#find(after > prefix ? after : prefix);
    for (let { index, offset } = start; index < this.#chunks.length; index += 1, offset = 0)
      for (const key of this.#chunks[index]?.slice(offset) ?? []) {
        if (keys.length >= limit || !key.startsWith(prefix)) return keys;
        if (key !== after) keys.push(key);
      }
    return keys;
  }

  #find(key: string): { readonly index: number; readonly chunk: string[]; readonly offset: number } {
    const index = Math.max(0, partitionPoint(this.#chunks, (keys) => (keys[0] ?? '') <= key) - 1);
    const chunk = this.#chunks[index] ?? [];
    return { index, chunk, offset: partitionPoint(chunk, (other) => other < key) };
  }
}
