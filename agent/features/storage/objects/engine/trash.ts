/** Purged versions that this node still holds, and the lists of versions that the quorum has allowed to be freed at once. */
import type { Entry, Receipt } from '#agent/features/storage/objects/public/catalog-entry.ts';
import type { Database } from './database.ts';
import type { Environment } from './environment.ts';
import type { Purge } from './protocol.ts';
import type { SealedRecord } from '#agent/features/storage/objects/public/sealed-record.ts';
import { AFTER_ALL, type Summary } from '#agent/features/storage/objects/public/version.ts';

export interface TrashEntry extends Entry {
  /** Who purged the version, and when. Undefined if the version expired on another node. */
  readonly purge: Purge | undefined;
  /** The operator whose signature on the purge this node has verified. */
  readonly purgeOperator: string | undefined;
}

interface Addition {
  /** The log position of the version's tombstone. */
  readonly seq: number;
  readonly id: string;
  readonly body: Uint8Array;
  /** The decrypted version, or undefined if this node lacks the key. */
  readonly version: (Summary & Partial<Receipt>) | undefined;
  readonly purge: Purge | undefined;
  readonly operator: string | undefined;
  readonly retiredSince: number | undefined;
}

interface Row {
  readonly seq: number;
  readonly body: Uint8Array;
  readonly purge: string | null;
  readonly operator: string | null;
  readonly summary: string;
}

/** The data that decides when a trash entry expires. Times are this node's running time. */
export interface TrashAge {
  readonly seq: number;
  readonly id: string;
  readonly name: string | null;
  readonly since: number;
  readonly retiredSince: number | null;
  readonly isPurge: number;
}

export class Trash {
  readonly #env: Environment;
  readonly #database: Database;

  constructor(env: Environment, database: Database) {
    this.#env = env;
    this.#database = database;
  }

  has(id: string): boolean {
    return this.#database.get('SELECT 1 FROM trash WHERE id = ?', id) !== undefined;
  }

  byId(id: string): TrashEntry | undefined {
    return this.#select('id = ?', id)[0];
  }

  /** Returns a name's versions in the trash, newest first. */
  versions(name: string): TrashEntry[] {
    return this.#select('name = ? ORDER BY time DESC, id DESC', name);
  }

  /** Returns the versions in the trash under a prefix, by name and then newest first. */
  under(prefix: string): TrashEntry[] {
    return this.#select('name >= ? AND name < ? ORDER BY name, time DESC, id DESC', prefix, prefix + AFTER_ALL);
  }

  since(seq: number, limit: number): TrashEntry[] {
    return this.#select('seq > ? ORDER BY seq LIMIT ?', seq, limit);
  }

  ages(after: number, limit: number): TrashAge[] {
    const columns = 'seq, id, name, since, retired_since AS retiredSince, purge IS NOT NULL AS isPurge';
    return this.#database.all(`SELECT ${columns} FROM trash WHERE seq > ? ORDER BY seq LIMIT ?`, after, limit);
  }

  totals(isPurge: boolean): { readonly versions: number; readonly bytes: number } {
    const sql = 'SELECT count(*) AS versions, total(size) AS bytes FROM trash WHERE (purge IS NOT NULL) = ?';
    return { versions: 0, bytes: 0, ...this.#database.get<object>(sql, Number(isPurge)) };
  }

  attachmentOf(id: string): Pick<SealedRecord, 'hidden' | 'by'> {
    const row = this.#database.get<Row>('SELECT body, purge FROM trash WHERE id = ?', id);
    return row === undefined
      ? {}
      : { hidden: row.body, ...(row.purge !== null && { by: JSON.parse(row.purge) as Purge }) };
  }

  /** The sealed record, if it arrived while this node lacked its key. */
  undescribed(id: string): Uint8Array | undefined {
    return this.#database.get<Row>('SELECT body FROM trash WHERE id = ? AND name IS NULL', id)?.body;
  }

  add({ seq, id, body, version, purge, operator, retiredSince }: Addition): void {
    const sql =
      'INSERT OR REPLACE INTO trash (seq, id, body, since, retired_since, purge, operator) VALUES (?, ?, ?, ?, ?, ?, ?)';
    this.#database.run(
      sql,
      seq,
      id,
      body,
      this.#env.elapsed(),
      retiredSince ?? null,
      purge === undefined ? null : JSON.stringify(purge),
      operator ?? null,
    );
    if (version !== undefined) this.describe(version);
  }

  describe(version: Summary & Partial<Receipt>): void {
    const { name, time, size, id } = version;
    this.#database.run(
      'UPDATE trash SET name = ?, time = ?, size = ?, summary = ? WHERE id = ?',
      name,
      time,
      size,
      JSON.stringify(version),
      id,
    );
  }

  /** Records that a purge's operator is verified, when the signature arrives after the purge. */
  confirmOperator(id: string, origin: string, operator: string): void {
    const purge = this.byId(id)?.purge;
    if (purge?.node === origin && purge.statedOperator === operator)
      this.#database.run('UPDATE trash SET operator = ? WHERE id = ?', operator, id);
  }

  remove(id: string): void {
    this.#database.run('DELETE FROM trash WHERE id = ?', id);
  }

  isApproved(id: string): boolean {
    const lists = this.#database.all<{ digest: string }>('SELECT digest FROM free_lists WHERE id = ?', id);
    return lists.some(({ digest }) => this.#env.approvedLists().includes(digest));
  }

  #select(clauses: string, ...values: (string | number)[]): TrashEntry[] {
    return this.#database
      .all<Row>(`SELECT seq, purge, operator, summary FROM trash WHERE name IS NOT NULL AND ${clauses}`, ...values)
      .map((row) => ({
        ...(JSON.parse(row.summary) as Summary & Receipt),
        seq: row.seq,
        isCurrent: false,
        purge: row.purge === null ? undefined : (JSON.parse(row.purge) as Purge),
        purgeOperator: row.operator ?? undefined,
      }));
  }
}
