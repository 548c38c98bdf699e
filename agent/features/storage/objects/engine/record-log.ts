/**
 * All records of the mesh, in the order in which this node learned of them. A tombstone replaces its record for good and hides the
 * version. This node then keeps the version in the trash until it has its own reason to free it. After that, a range
 * tombstone may take the tombstone's place.
 */
import { batchesOf } from '#agent/platform/control/concurrency.ts';
import type { Catalog } from './catalog.ts';
import type { Receipt } from '#agent/features/storage/objects/public/catalog-entry.ts';
import type { Database } from './database.ts';
import type { Environment } from './environment.ts';
import type { KeyRing } from './key-ring.ts';
import { RangeTombstones } from './range-tombstones.ts';
import { isRangeId, type Range, rangeIdOf, rangeOf } from './record-ids.ts';
import type { SealedRecord } from '#agent/features/storage/objects/public/sealed-record.ts';
import type { Trash } from './trash.ts';
import {
  isUploadId,
  type Summary,
  SYSTEM_PREFIX,
  UPLOADS_PREFIX,
  type Version,
  writerOf,
} from '#agent/features/storage/objects/public/version.ts';

const INDEX_BATCH = 200;
const TOMBSTONES_PER_COMMIT = 200;
/**
 * The prefix of the mark that lists the keys with which the index was built. A mark without it is from a release that
 * kept the mark when a record arrived without a key, so that index is checked once.
 */
const INDEXED_PREFIX = 'keys ';

interface Row {
  readonly seq: number;
  readonly id: string;
  readonly purged: number;
  readonly body: Uint8Array;
}

/** How a record reached this node. */
export interface Source {
  /** `own`: made here. `push`: sent by the node that made it. `pull`: copied from a log, so possibly relayed. `journal`: known here before. */
  readonly kind: 'own' | 'push' | 'pull' | 'journal';
  readonly from: string;
  /** The operator whose signature this node has verified. */
  readonly operator?: string | undefined;
  /** When this node was last up to date with `from`. A pulled record cannot be older than that, whatever it claims. */
  readonly notBefore?: number;
}

/** A deletion, overwrite or purge of a user's object. */
export interface Change {
  readonly kind: 'deleted' | 'overwritten' | 'purged';
  /** The version that was replaced or purged. */
  readonly target: Summary & { readonly isCurrent: boolean };
  readonly source: Source;
  /** The last characters of the id of the node that made the change. */
  readonly origin: string;
  readonly author: string | undefined;
  readonly via: Summary['via'];
}

export class RecordLog {
  keys: KeyRing | undefined;
  /**
   * The last durable position of the log. Other nodes see only records up to here, because later positions are reused
   * after a power cut.
   */
  durableSeq: number;
  /** Runs inside the commit, when a record's chunks are no longer needed. */
  readonly onFree = new Set<(id: string) => void>();
  /** Runs inside the commit, when a position of the log is given up. */
  readonly onVacate = new Set<(seq: number) => void>();
  /** Runs once a version is durable. */
  readonly onVersion = new Set<(version: Version) => void>();
  /** Runs once a change is durable. */
  readonly onChange = new Set<(change: Change) => void>();
  readonly #env: Environment;
  readonly #database: Database;
  readonly #catalog: Catalog;
  readonly #trash: Trash;
  readonly #ranges: RangeTombstones;
  #lastSeq: number;

  constructor(env: Environment, database: Database, catalog: Catalog, trash: Trash) {
    this.#env = env;
    this.#database = database;
    this.#catalog = catalog;
    this.#trash = trash;
    this.#ranges = new RangeTombstones(database);
    this.durableSeq = database.get<{ seq: number | null }>('SELECT max(seq) AS seq FROM records')?.seq ?? 0;
    this.#lastSeq = this.durableSeq;
  }

  /** Indexes the records that arrived while this node lacked one of the keys. */
  async unlock(keys: KeyRing): Promise<void> {
    const database = this.#database;
    const mark = INDEXED_PREFIX + keys.ids.join();
    let isDone = database.readState('indexed') === mark;
    if (isDone) this.keys = keys;
    for (let after = 0; !isDone;)
      await database
        .commit(() => {
          const rows = database.all<Row>(
            'SELECT * FROM records WHERE seq > ? ORDER BY seq LIMIT ?',
            after,
            INDEX_BATCH,
          );
          for (const row of rows) this.#index(row, keys);
          if (rows.length < INDEX_BATCH) {
            database.writeState('indexed', mark);
            this.keys = keys;
          }
          return { last: rows.at(-1)?.seq ?? after, count: rows.length };
        })
        .then(({ last, count }) => {
          after = last;
          isDone = count < INDEX_BATCH;
        });
  }

  stateOf(id: string): 'unknown' | 'live' | 'purged' {
    const row = this.#database.get<Pick<Row, 'purged'>>('SELECT purged FROM records WHERE id = ?', id);
    if (row === undefined) return this.#isCovered(id) ? 'purged' : 'unknown';
    return row.purged === 0 ? 'live' : 'purged';
  }

  /** Whether a record is purged, and no longer in this node's trash. */
  isFreed(id: string): boolean {
    return this.stateOf(id) === 'purged' && !this.#trash.has(id);
  }

  /** Returns a record by id. A tombstone comes with the record that it hides, while that is in the trash. */
  read(id: string): SealedRecord | undefined {
    const row = this.#database.get<Row>('SELECT id, purged, body FROM records WHERE id = ?', id);
    return row === undefined ? undefined : this.#recordOf(row);
  }

  /** The durable records after a position. */
  since(after: number, limit: number): { readonly seq: number; readonly record: SealedRecord }[] {
    const rows = this.#database.all<Row>(
      'SELECT * FROM records WHERE seq > ? AND seq <= ? ORDER BY seq LIMIT ?',
      after,
      this.durableSeq,
      limit,
    );
    return rows.map((row) => ({ seq: row.seq, record: this.#recordOf(row) }));
  }

  changes(after: number, limit: number): { changes: [string, boolean][]; last: number } {
    const rows = this.#database.all<Row>(
      'SELECT seq, id, purged FROM records WHERE seq > ? AND seq <= ? ORDER BY seq LIMIT ?',
      after,
      this.durableSeq,
      limit,
    );
    return { changes: rows.map(({ id, purged }) => [id, purged === 1]), last: rows.at(-1)?.seq ?? after };
  }

  /**
   * Adds a record or tombstone to the log; call it only inside a commit. Pass `opened` for a record that was encrypted
   * here. The result is `unreadable` if the record is damaged or needs another key.
   */
  apply(record: SealedRecord, source: Source, opened?: Version): 'added' | 'known' | 'unreadable' {
    const known = this.#database.get<Row>('SELECT * FROM records WHERE id = ?', record.id);
    const wasInTrashHere = source.kind === 'journal' && record.hidden !== undefined;
    if (known === undefined && !wasInTrashHere && this.#isCovered(record.id)) return 'known';
    if (record.purged && known === undefined && isRangeId(record.id)) return this.#applyRange(record, source);
    if (record.purged) return this.#applyTombstone(record, source, known);
    if (known !== undefined) {
      // A pull, which carries no signature, can overtake the push.
      if (source.operator !== undefined)
        this.#catalog.confirmOperator(known.seq, writerOf(source.from), source.operator);
      return 'known';
    }
    const version = opened ?? this.keys?.openRecord(record);
    if (this.keys !== undefined && version === undefined) return 'unreadable';
    const seq = this.#append(record);
    if (version === undefined) return 'added';
    const receipt = this.#receiptOf(version, source);
    const replaced = this.#catalog.add(seq, version, receipt, this.#env.now());
    this.#database.whenDurable(() => this.onVersion.forEach((listener) => listener(version)));
    if (replaced?.isCurrent === true && (version.deleted || version.etag !== replaced.etag))
      this.#announce({
        kind: version.deleted ? 'deleted' : 'overwritten',
        target: replaced,
        source,
        ...receipt,
        author: version.author,
        via: version.via,
      });
    return 'added';
  }

  /**
   * Purges the record if necessary, and releases its chunks. Call it only inside a commit, after checking that the
   * record may be freed.
   */
  free(id: string): void {
    const known = this.#database.get<Row>('SELECT * FROM records WHERE id = ?', id);
    if (known?.purged === 1 && !this.#trash.has(id)) return;
    const tombstone = known?.purged === 1 ? { id, purged: true, body: known.body } : this.keys?.root.purgeRecord(id);
    if (tombstone === undefined) return;
    this.#replace(known, tombstone);
    this.#release(id);
  }

  /**
   * Adds range tombstones, in as many commits as the versions that they hide need. The oldest versions go first, so that
   * no version outlasts the deletion marker that follows it.
   */
  async applyRanges(records: readonly SealedRecord[], source: Source): Promise<void> {
    const ranges = records.filter((record) => this.#isValidRange(record));
    for (const batch of batchesOf(this.#coveredBy(ranges), TOMBSTONES_PER_COMMIT))
      await this.#database.commit(() => batch.forEach(({ id, range }) => this.#hide(id, range, source)));
    for (const batch of batchesOf(ranges, TOMBSTONES_PER_COMMIT))
      await this.#database.commit(() => batch.forEach((range) => this.apply(range, source)));
  }

  /**
   * Merges the tombstones of freed records into range tombstones, and deletes them. A node without the key cannot make
   * a range tombstone, and uses those of the other nodes.
   */
  async compact(): Promise<void> {
    const database = this.#database;
    const until = this.durableSeq;
    const source = { kind: 'own', from: this.#env.self } as const;
    for (let isDone = false; !isDone;)
      isDone = await database.commit(() => {
        const compactedSeq = database.readState<number>('compacted') ?? 0;
        const rows = this.#ranges.freedSince(compactedSeq, until, TOMBSTONES_PER_COMMIT);
        const ids = rows.map(({ id }) => id);
        // An earlier release may have stored range tombstones without applying them.
        for (const range of ids.filter(isRangeId).flatMap((id) => this.read(id) ?? [])) this.#enforce(range, source);
        const root = this.keys?.root;
        if (root !== undefined)
          for (const range of this.#ranges.merge(ids, root)) this.apply(root.purgeRecord(rangeIdOf(range)), source);
        const covering = ids.flatMap((id) => this.#ranges.covering(rangeOf(id)) ?? []);
        for (const range of new Map(covering.map((each) => [rangeIdOf(each), each])).values())
          if (!this.#isForged(range)) this.#ranges.dropCovered(range);
        const last = rows.at(-1);
        if (last !== undefined) database.writeState('compacted', last.seq);
        return rows.length < TOMBSTONES_PER_COMMIT;
      });
  }

  /** Replaces a record's damaged body with an intact one. Call it only inside a commit. */
  replaceDamaged(id: string, body: Uint8Array): void {
    this.#database.run('UPDATE records SET body = ? WHERE id = ? AND purged = 0', body, id);
    this.#database.run('UPDATE trash SET body = ? WHERE id = ?', body, id);
  }

  #isCovered(id: string): boolean {
    return this.#ranges.covering(rangeOf(id)) !== undefined;
  }

  /** Whether a stored range tombstone fails the check that this node could not make while it lacked the key. */
  #isForged(range: Range): boolean {
    return this.keys !== undefined && !this.#ranges.isAuthentic(range, this.keys.root);
  }

  #isValidRange(record: SealedRecord): boolean {
    return record.purged && isRangeId(record.id) && this.keys?.root.isPurge(record) !== false;
  }

  #applyRange(range: SealedRecord, source: Source): 'added' | 'unreadable' {
    if (!this.#isValidRange(range)) return 'unreadable';
    this.#append(range);
    this.#enforce(range, source);
    return 'added';
  }

  /** Hides the versions that a stored range tombstone covers, and deletes the range tombstones that it contains. */
  #enforce(range: SealedRecord, source: Source): void {
    if (!this.#isValidRange(range)) return;
    for (const { id } of this.#coveredBy([range])) this.#hide(id, range, source);
    this.#ranges.dropNested(rangeOf(range.id));
  }

  /** Returns the visible records that these range tombstones cover, oldest version first. */
  #coveredBy(ranges: readonly SealedRecord[]): { readonly id: string; readonly range: SealedRecord }[] {
    return ranges
      .flatMap((range) => this.#ranges.visibleIn(rangeOf(range.id)).map((covered) => ({ ...covered, range })))
      .sort((a, b) => (a.time ?? 0) - (b.time ?? 0));
  }

  /** Moves a record that a range tombstone covers to the trash, as its own tombstone would have done. */
  #hide(id: string, range: SealedRecord, source: Source): void {
    const known = this.#database.get<Row>('SELECT * FROM records WHERE id = ? AND purged = 0', id);
    if (known === undefined) return;
    // Without the key the tombstone is not authentic. Nodes with the key skip it, and use the range tombstone.
    const body = this.keys?.root.purgeRecord(id).body ?? range.body;
    this.#applyTombstone({ id, purged: true, body, hidden: known.body }, source, known);
  }

  #applyTombstone(record: SealedRecord, source: Source, known: Row | undefined): 'added' | 'known' | 'unreadable' {
    const { id, by } = record;
    const wasFreedHere = source.kind === 'journal' && record.hidden === undefined;
    if (known?.purged === 1) {
      if (source.operator !== undefined) this.#trash.confirmOperator(id, writerOf(source.from), source.operator);
      if (!wasFreedHere || !this.#trash.has(id)) return 'known';
      this.free(id);
      return 'added';
    }
    if (this.keys?.root.isPurge(record) === false) return 'unreadable';
    const body = known?.body ?? record.hidden;
    const entry = known === undefined ? undefined : this.#catalog.bySeq(known.seq);
    const version =
      entry ?? (body === undefined ? undefined : this.#describe({ id, purged: false, body }, source, this.keys));
    const retiredSince = known === undefined ? undefined : this.#catalog.retiredSince(known.seq);
    const seq = this.#replace(known, record);
    const isUpload = isUploadId(id) || version?.name.startsWith(UPLOADS_PREFIX) === true;
    if (body === undefined || wasFreedHere || isUpload) {
      this.#release(id);
      return 'added';
    }
    // Expiry is anonymous and never concerns a current version. A sender cannot pass a purge off as either.
    const isPurge = by !== undefined || entry?.isCurrent === true;
    const origin = source.kind === 'push' || by === undefined ? writerOf(source.from) : by.node;
    const at =
      source.kind === 'own' || source.kind === 'push'
        ? this.#env.now()
        : this.#plausible(by?.at ?? this.#env.now(), source);
    const purge = isPurge
      ? { node: origin, author: by?.author, statedOperator: by?.statedOperator, via: by?.via, at }
      : undefined;
    this.#trash.add({ seq, id, body, version, purge, operator: source.operator, retiredSince });
    if (isPurge && version !== undefined)
      this.#announce({
        kind: 'purged',
        target: { ...version, isCurrent: entry?.isCurrent === true },
        source,
        origin,
        author: by?.author,
        via: by?.via,
      });
    if (this.#trash.isApproved(id)) this.free(id);
    return 'added';
  }

  #index({ seq, id, purged, body }: Row, keys: KeyRing): void {
    const source: Source = { kind: 'journal', from: this.#env.self };
    if (purged === 1) {
      const hidden = this.#trash.undescribed(id);
      const version =
        hidden === undefined ? undefined : this.#describe({ id, purged: false, body: hidden }, source, keys);
      if (version !== undefined) this.#trash.describe(version);
    } else if (this.#catalog.bySeq(seq) === undefined) {
      const version = keys.openRecord({ id, purged: false, body });
      if (version !== undefined) this.#catalog.add(seq, version, this.#receiptOf(version, source), this.#env.now());
    }
  }

  #describe(record: SealedRecord, source: Source, keys: KeyRing | undefined): (Summary & Receipt) | undefined {
    const version = keys?.openRecord(record);
    if (version === undefined) return undefined;
    const { content: _content, ...summary } = version;
    return { ...summary, ...this.#receiptOf(version, { kind: 'journal', from: source.from }) };
  }

  #receiptOf({ writer, time, conflictOf }: Summary, source: Source): Receipt {
    const isFirstHand = (source.kind === 'own' || source.kind === 'push') && conflictOf === null;
    if (isFirstHand) return { origin: writerOf(source.from), receivedAt: this.#env.now(), operator: source.operator };
    return { origin: writer, receivedAt: this.#plausible(time, source), operator: undefined };
  }

  #plausible(time: number, { notBefore = 0 }: Source): number {
    return Math.min(this.#env.now(), Math.max(time, notBefore));
  }

  #announce(change: Change): void {
    if (!change.target.name.startsWith(SYSTEM_PREFIX))
      this.#database.whenDurable(() => this.onChange.forEach((listener) => listener(change)));
  }

  #append({ id, purged, body }: SealedRecord): number {
    this.#lastSeq += 1;
    const seq = this.#lastSeq;
    this.#database.run('INSERT OR REPLACE INTO records VALUES (?, ?, ?, ?)', seq, id, Number(purged), body);
    // This node may have had the same keys before, so `unlock` cannot tell from their ids that it must index this record.
    if (this.keys === undefined) this.#database.writeState('indexed', null);
    this.#database.whenDurable(() => {
      this.durableSeq = seq;
    });
    return seq;
  }

  #replace(known: Row | undefined, tombstone: SealedRecord): number {
    if (known !== undefined) {
      this.#catalog.remove(known.seq);
      for (const listener of this.onVacate) listener(known.seq);
    }
    return this.#append(tombstone);
  }

  #release(id: string): void {
    this.#trash.remove(id);
    for (const listener of this.onFree) listener(id);
  }

  #recordOf({ id, purged, body }: Row): SealedRecord {
    return { id, purged: purged === 1, body, ...(purged === 1 && this.#trash.attachmentOf(id)) };
  }
}
