/**
 * Queries on range tombstones. A range tombstone is a row of the record log that stands for the tombstones of
 * consecutive records. It names exactly those records, so it never expires and needs no agreement between the nodes.
 */
import type { StoreKey } from '#agent/features/storage/objects/public/store-key.ts';
import type { Database } from './database.ts';
import { isRangeId, NUMBER_MAX, type Range, rangeIdOf, rangeOf, SERIAL_SQL, serialOf } from './record-ids.ts';

const IS_FREED = 'purged = 1 AND id NOT IN (SELECT id FROM trash)';
/** The log's last row is never deleted, because its position would be issued again after a restart. */
const IS_NOT_LAST = 'seq < (SELECT max(seq) FROM records)';

/** A record that a range tombstone covers, and that is still visible on this node. */
export interface Covered {
  readonly id: string;
  /** The time of its version, or null on a node without the key. */
  readonly time: number | null;
}

export class RangeTombstones {
  readonly #database: Database;

  constructor(database: Database) {
    this.#database = database;
  }

  /** Returns the range tombstone that covers all of these records. One lookup is enough, because none contains another. */
  covering({ series, first, last }: Range): Range | undefined {
    const row = this.#database.get<{ id: string }>(
      'SELECT id FROM records WHERE id BETWEEN ? AND ? AND purged = 1 ORDER BY id DESC LIMIT 1',
      rangeIdOf({ series, first: 0, last: 0 }),
      rangeIdOf({ series, first, last: NUMBER_MAX }),
    );
    const found = row === undefined ? undefined : rangeOf(row.id);
    return found !== undefined && found.last >= last ? found : undefined;
  }

  visibleIn({ series, first, last }: Range): Covered[] {
    return this.#database.all(
      `SELECT id, (SELECT time FROM versions WHERE versions.seq = records.seq) AS time
       FROM records WHERE ${SERIAL_SQL} BETWEEN ? AND ? AND purged = 0`,
      serialOf(series, first),
      serialOf(series, last),
    );
  }

  /** Returns the ids of the tombstones after a log position whose records this node has freed. */
  freedSince(after: number, until: number, limit: number): { readonly seq: number; readonly id: string }[] {
    const sql = `SELECT seq, id FROM records WHERE seq > ? AND seq <= ? AND ${IS_FREED} ORDER BY seq LIMIT ?`;
    return this.#database.all(sql, after, until, limit);
  }

  /**
   * Returns the ranges that these tombstones form with each other and with their direct neighbours, if they are new.
   * The caller signs them, so only authentic tombstones count: a node stores any tombstone while it lacks the key.
   */
  merge(ids: readonly string[], key: StoreKey): Range[] {
    const parts = ids.flatMap((id) => {
      const own = rangeOf(id);
      const { series, first, last } = own;
      return [
        this.#freedAt(series, first - 1, key),
        isRangeId(id) ? this.#ifAuthentic(own, key) : this.#freedAt(series, first, key),
        this.#freedAt(series, last + 1, key),
      ];
    });
    const merged = join(parts.filter((part) => part !== undefined));
    return merged.filter((range) => range.first < range.last && this.covering(range) === undefined);
  }

  /** Deletes the other range tombstones that a stored one contains. Call it only inside a commit. */
  dropNested(range: Range): void {
    const { series, first, last } = range;
    const candidates = this.#database.all<{ id: string }>(
      `SELECT id FROM records WHERE id BETWEEN ? AND ? AND id <> ? AND ${IS_FREED} AND ${IS_NOT_LAST}`,
      rangeIdOf({ series, first, last: 0 }),
      rangeIdOf({ series, first: last, last }),
      rangeIdOf(range),
    );
    for (const { id } of candidates)
      if (rangeOf(id).last <= last) this.#database.run('DELETE FROM records WHERE id = ?', id);
  }

  /** Deletes the tombstones of the freed records that a stored range tombstone covers. Call it only inside a commit. */
  dropCovered({ series, first, last }: Range): void {
    this.#database.run(
      `DELETE FROM records WHERE ${SERIAL_SQL} BETWEEN ? AND ? AND ${IS_FREED} AND ${IS_NOT_LAST}`,
      serialOf(series, first),
      serialOf(series, last),
    );
  }

  /** Whether this range tombstone is stored, and was made with the key. */
  isAuthentic(range: Range, key: StoreKey): boolean {
    const id = rangeIdOf(range);
    const row = this.#database.get<{ body: Uint8Array }>('SELECT body FROM records WHERE id = ?', id);
    return row !== undefined && key.isPurge({ id, purged: true, body: row.body });
  }

  #ifAuthentic(range: Range, key: StoreKey): Range | undefined {
    return this.isAuthentic(range, key) ? range : undefined;
  }

  /**
   * Returns the authentic tombstone, single or range, that covers this record, unless this node still holds the record.
   */
  #freedAt(series: string, number: number, key: StoreKey): Range | undefined {
    if (number < 0 || number > NUMBER_MAX) return undefined;
    const single = { series, first: number, last: number };
    const covering = this.covering(single);
    if (covering !== undefined) return this.#ifAuthentic(covering, key);
    const rows = this.#database.all<{ id: string; body: Uint8Array; isFreed: number }>(
      `SELECT id, body, ${IS_FREED} AS isFreed FROM records WHERE ${SERIAL_SQL} = ?`,
      serialOf(series, number),
    );
    const areAllFreed = rows.every(({ id, body, isFreed }) => isFreed === 1 && key.isPurge({ id, purged: true, body }));
    return rows.length > 0 && areAllFreed ? single : undefined;
  }
}

/** Joins the ranges that overlap or are adjacent. */
function join(ranges: readonly Range[]): Range[] {
  const joined: Range[] = [];
  for (const ofSeries of Map.groupBy(ranges, ({ series }) => series).values())
    for (const range of ofSeries.toSorted((a, b) => a.first - b.first)) {
      const previous = joined.at(-1);
      if (previous?.series !== range.series || range.first > previous.last + 1) joined.push(range);
      else joined[joined.length - 1] = { ...previous, last: Math.max(previous.last, range.last) };
    }
  return joined;
}
