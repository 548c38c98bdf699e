import { SortedList } from '#core/collections/sorted-list.ts';

/** Keys ordered by UTF-16 code units. */
export class SortedKeys extends SortedList<string> {
  constructor() {
    super((a, b) => a < b);
  }

  /** Up to `limit` keys that have the prefix and sort after `after`. */
  range(prefix: string, after: string, limit: number): readonly string[] {
    const keys: string[] = [];
    for (const key of this.values(after > prefix ? after : prefix)) {
      if (keys.length >= limit || !key.startsWith(prefix)) break;
      if (key !== after) keys.push(key);
    }
    return keys;
  }
}
