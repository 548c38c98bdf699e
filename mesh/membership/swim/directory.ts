/**
 * The members according to the log, ordered on five rings by different hashes, which determine who monitors whom. All members compute the same rings, so both
 * ends want each link. Immutable.
 */
import { SWIM_LIMITS as LIMITS } from './limits.ts';

export class Directory {
  readonly #rings: readonly (readonly string[])[];
  readonly #ids: ReadonlySet<string>;
  #buckets: readonly (readonly string[])[] | null = null;
  readonly #neighbours = new Map<string, readonly string[]>();
  readonly #hashes = new Map<string, readonly number[]>();

  private constructor(ids: ReadonlySet<string>, rings: readonly (readonly string[])[]) {
    this.#ids = ids;
    this.#rings = rings;
  }

  static of(ids: Iterable<string>): Directory {
    const set = new Set(ids);
    const rings = Array.from({ length: LIMITS.rings }, (_, ring) => {
      const placed = [...set].map((id) => ({ id, place: hashOf(id, ring) }));
      placed.sort((a, b) => a.place - b.place || (a.id < b.id ? -1 : 1));
      return placed.map(({ id }) => id);
    });
    return new Directory(set, rings);
  }

  get size(): number {
    return this.#ids.size;
  }

  has(id: string): boolean {
    return this.#ids.has(id);
  }

  ids(): Iterable<string> {
    return this.#ids;
  }

  /** Whether the mesh is fully connected. */
  get isFull(): boolean {
    return this.#ids.size <= LIMITS.fullViewMembersMax;
  }

  /**
   * Returns the members next to `id` on the rings, which monitor it and are monitored by it. Empty for a non-member.
   */
  neighbours(id: string): readonly string[] {
    const known = this.#neighbours.get(id);
    if (known !== undefined) return known;
    const found = this.#walk(id, () => true);
    this.#neighbours.set(id, found);
    return found;
  }

  /**
   * Returns the members to which `self` keeps a link: all members in a small mesh, otherwise its ring neighbours. For a
   * neighbour that is gone, the next live member on that ring is added.
   */
  view(self: string, isGone: (id: string) => boolean): readonly string[] {
    if (this.isFull) return [...this.#ids].filter((id) => id !== self);
    const neighbours = this.neighbours(self);
    return neighbours.some(isGone)
      ? [...new Set([...neighbours, ...this.#walk(self, (id) => !isGone(id))])]
      : neighbours;
  }

  /** The number of buckets into which the member table is divided for comparison. */
  get bucketCount(): number {
    let count = 8;
    while (count < this.#ids.size / 32 && count < LIMITS.syncBucketsMax) count *= 2;
    return count;
  }

  bucketOf(id: string): number {
    return hashOf(id, LIMITS.rings) % this.bucketCount;
  }

  /** Returns the members in one bucket of the member table. */
  bucket(index: number): readonly string[] {
    let buckets = this.#buckets;
    if (buckets === null) {
      const lists: string[][] = Array.from({ length: this.bucketCount }, () => []);
      for (const id of this.#ids) lists[this.bucketOf(id)]?.push(id);
      buckets = lists;
      this.#buckets = buckets;
    }
    return buckets[index] ?? [];
  }

  /** Returns, for each bucket, the XOR of `hash` over its members. The result is cached by `key`. */
  bucketHashes(key: string, hash: (id: string) => number): readonly number[] {
    const known = this.#hashes.get(key);
    if (known !== undefined) return known;
    const hashes = Array.from({ length: this.bucketCount }, (_, index) =>
      this.bucket(index).reduce((sum, id) => (sum ^ hash(id)) >>> 0, 0),
    );
    this.#hashes.set(key, hashes);
    return hashes;
  }

  /** Returns the first accepted member in each direction from `id` on each ring. */
  #walk(id: string, accepts: (id: string) => boolean): readonly string[] {
    const found = new Set<string>();
    if (!this.#ids.has(id)) return [];
    for (const [index, ring] of this.#rings.entries()) {
      const at = placeIn(ring, index, id);
      for (const direction of [1, ring.length - 1]) {
        let place = at;
        for (let step = 0; step < Math.min(LIMITS.ringWalkMax, ring.length - 1); step += 1) {
          place = (place + direction) % ring.length;
          const other = ring[place];
          if (other === undefined || other === id || !accepts(other)) continue;
          found.add(other);
          break;
        }
      }
    }
    return [...found];
  }
}

function placeIn(ring: readonly string[], index: number, id: string): number {
  const place = hashOf(id, index);
  let low = 0;
  let high = ring.length - 1;
  while (low < high) {
    const middle = (low + high) >> 1;
    const other = ring[middle] ?? '';
    const otherPlace = hashOf(other, index);
    if (otherPlace < place || (otherPlace === place && other < id)) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** Returns a salted, non-cryptographic 32-bit hash. It suffices to spread identities, which are already digests. */
export function hashOf(text: string, salt: number): number {
  let value = (0x811c9dc5 ^ Math.imul(salt + 1, 0x9e3779b1)) >>> 0;
  for (let index = 0; index < text.length; index += 1)
    value = Math.imul(value ^ text.charCodeAt(index), 0x01000193) >>> 0;
  value = Math.imul(value ^ (value >>> 16), 0x85ebca6b);
  value = Math.imul(value ^ (value >>> 13), 0xc2b2ae35);
  return (value ^ (value >>> 16)) >>> 0;
}
