/** All records of the mesh, in the order in which this node learned of them. A purge replaces its record for good. */
import type { Catalog } from './catalog.ts';
import type { Database } from './database.ts';
import type { Environment } from './environment.ts';
import type { SealedRecord } from './protocol.ts';
import type { StoreKey } from './store-key.ts';
import type { Version } from './version.ts';

const INDEX_BATCH = 200;

interface Row {
  readonly seq: number;
  readonly id: string;
  readonly purged: number;
  readonly body: Uint8Array;
}

export class RecordLog {
  key: StoreKey | undefined;
  /** Others see only durable records, because a power cut makes the later positions be used again. */
  durableSeq: number;
  /** Runs inside the commit. `seq` is where the purged record was. */
  readonly onPurge = new Set<(id: string, seq: number | undefined) => void>();
  /** Runs once a version is durable. */
  readonly onVersion = new Set<(version: Version) => void>();
  readonly #env: Environment;
  readonly #database: Database;
  readonly #catalog: Catalog;
  #lastSeq: number;

  constructor(env: Environment, database: Database, catalog: Catalog) {
    this.#env = env;
    this.#database = database;
    this.#catalog = catalog;
    this.#lastSeq = this.durableSeq = database.get<{ seq: number | null }>('SELECT max(seq) AS seq FROM records')?.seq ?? 0;
  }

  /** Indexes the records that arrived while this node had no key. */
  async unlock(key: StoreKey): Promise<void> {
    const database = this.#database;
    if (database.readState('indexed') === key.id) this.key = key;
    for (let after = 0; this.key === undefined;)
      await database.commit(() => {
        const rows = database.all<Row>('SELECT * FROM records WHERE seq > ? AND purged = 0 ORDER BY seq LIMIT ?', after, INDEX_BATCH);
        for (const { seq, id, body } of rows) {
          const version = key.openRecord({ id, purged: false, body });
          if (version !== undefined && this.#catalog.bySeq(seq) === undefined) this.#catalog.add(seq, version, this.#env.now());
          after = seq;
        }
        if (rows.length === INDEX_BATCH) return;
        database.writeState('indexed', key.id);
        this.key = key;
      });
  }

  stateOf(id: string): 'unknown' | 'live' | 'purged' {
    const row = this.#database.get<Pick<Row, 'purged'>>('SELECT purged FROM records WHERE id = ?', id);
    return row === undefined ? 'unknown' : row.purged === 0 ? 'live' : 'purged';
  }

  read(id: string): SealedRecord | undefined {
    const row = this.#database.get<Row>('SELECT purged, body FROM records WHERE id = ?', id);
    return row === undefined ? undefined : { id, purged: row.purged === 1, body: row.body };
  }

  changes(after: number, limit: number): { changes: [string, boolean][]; last: number } {
    const rows = this.#database.all<Row>('SELECT seq, id, purged FROM records WHERE seq > ? AND seq <= ? ORDER BY seq LIMIT ?', after, this.durableSeq, limit);
    return { changes: rows.map(({ id, purged }) => [id, purged === 1]), last: rows.at(-1)?.seq ?? after };
  }

  /** Only inside a commit. Ignores a record that is known or not authentic. Pass `opened` for a record that was sealed here. */
  apply(record: SealedRecord, opened?: Version): void {
    const database = this.#database;
    const known = database.get<Row>('SELECT seq, purged FROM records WHERE id = ?', record.id);
    if (known !== undefined && (known.purged === 1 || !record.purged)) return;
    const version = record.purged ? undefined : (opened ?? this.key?.openRecord(record));
    if (this.key !== undefined && (record.purged ? !this.key.isPurge(record) : version === undefined)) return;
    const seq = (this.#lastSeq += 1);
    database.run('INSERT OR REPLACE INTO records VALUES (?, ?, ?, ?)', seq, record.id, Number(record.purged), record.body);
    if (version !== undefined) this.#catalog.add(seq, version, this.#env.now());
    if (known !== undefined) this.#catalog.remove(known.seq);
    if (record.purged) for (const listener of this.onPurge) listener(record.id, known?.seq);
    database.whenDurable(() => {
      this.durableSeq = seq;
      if (version !== undefined) for (const listener of this.onVersion) listener(version);
    });
  }

  /** Only inside a commit. */
  replaceDamaged({ id, body }: SealedRecord): void {
    this.#database.run('UPDATE records SET body = ? WHERE id = ? AND purged = 0', body, id);
  }
}
