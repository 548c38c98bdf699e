/**
 * A table of short-lived items with generated ids, such as calls in progress. A ring is faster than a map here, because ids are released in nearly the order of
 * their allocation. An id is reused only after all others.
 */

/** The largest id. It fits a V8 small integer, and five bytes on the wire. */
const NUMBER_MAX = 0x3fff_ffff;
const SLOTS_MIN = 64;

/**
 * A ring of items by generated id. Invariants: at most half of the slots are taken; an id is stored in the slot given
 * by its low bits; `#numbers` is 0 for a free slot.
 */
export class SlotTable<Item> {
  #items: (Item | undefined)[] = new Array<Item | undefined>(SLOTS_MIN).fill(undefined);
  #numbers: number[] = new Array<number>(SLOTS_MIN).fill(0);
  #next = 1;
  #size = 0;

  get size(): number {
    return this.#size;
  }

  /** Stores an item and returns its id, which is at least 1. */
  add(item: Item): number {
    if (this.#size * 2 >= this.#numbers.length) this.#grow();
    const mask = this.#numbers.length - 1;
    // Skip slots still held by old items. At most half are taken, so one is free.
    while (this.#numbers[this.#next & mask] !== 0) this.#advance();
    const number = this.#next;
    this.#numbers[number & mask] = number;
    this.#items[number & mask] = item;
    this.#size += 1;
    this.#advance();
    return number;
  }

  get(number: number): Item | undefined {
    const slot = number & (this.#numbers.length - 1);
    return number > 0 && this.#numbers[slot] === number ? this.#items[slot] : undefined;
  }

  take(number: number): Item | undefined {
    const item = this.get(number);
    if (item === undefined) return undefined;
    const slot = number & (this.#numbers.length - 1);
    this.#numbers[slot] = 0;
    this.#items[slot] = undefined;
    this.#size -= 1;
    return item;
  }

  /** Returns a copy of the list of all items, in no particular order. */
  values(): readonly Item[] {
    return this.#items.filter((item) => item !== undefined);
  }

  /** Removes and returns all items. */
  takeAll(): readonly Item[] {
    const items = this.values();
    this.#items.fill(undefined);
    this.#numbers.fill(0);
    this.#size = 0;
    return items;
  }

  /**
   * Returns all items with their ids, in no particular order. The list is a copy, so items may be removed while
   * iterating over it.
   */
  entries(): readonly (readonly [number, Item])[] {
    const entries: (readonly [number, Item])[] = [];
    for (const number of this.#numbers) {
      const item = this.get(number);
      if (item !== undefined) entries.push([number, item]);
    }
    return entries;
  }

  #advance(): void {
    this.#next = this.#next >= NUMBER_MAX ? 1 : this.#next + 1;
  }

  #grow(): void {
    const entries = this.entries();
    const slots = this.#numbers.length * 2;
    this.#items = new Array<Item | undefined>(slots).fill(undefined);
    this.#numbers = new Array<number>(slots).fill(0);
    // Ids in different slots stay in different slots with one more bit in the mask, so nothing collides.
    for (const [number, item] of entries) {
      this.#numbers[number & (slots - 1)] = number;
      this.#items[number & (slots - 1)] = item;
    }
  }
}
