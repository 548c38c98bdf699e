/** The node's SQLite database, with group commit: all changes that arrive during one flush share the next. */
import type { SQLInputValue, StatementSync } from 'node:sqlite';
import { Fault } from '#core/errors/fault.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import type { Environment } from './environment.ts';
import { SERIAL_SQL } from './record-ids.ts';
import { errors } from '#agent/features/storage/objects/public/errors.ts';

/** The migrations of the index's schema. `versions` and `contested` stay empty on a node without the key. */
export const MIGRATIONS = [
  `CREATE TABLE state (key TEXT PRIMARY KEY, value TEXT NOT NULL) WITHOUT ROWID;
   CREATE TABLE records (seq INTEGER PRIMARY KEY, id TEXT NOT NULL UNIQUE, purged INTEGER NOT NULL, body BLOB NOT NULL);
   CREATE TABLE claims (chunk TEXT NOT NULL, record TEXT NOT NULL, size INTEGER NOT NULL, PRIMARY KEY (chunk, record)) WITHOUT ROWID;
   CREATE INDEX claims_by_record ON claims (record);
   CREATE TABLE versions (
     seq INTEGER PRIMARY KEY, name TEXT NOT NULL, time INTEGER NOT NULL, id TEXT NOT NULL, size INTEGER NOT NULL,
     inline INTEGER NOT NULL, conflict INTEGER NOT NULL, retired INTEGER, summary TEXT NOT NULL);
   CREATE INDEX versions_by_name ON versions (name, time DESC, id DESC);
   CREATE INDEX current_versions ON versions (name, size) WHERE retired IS NULL;
   CREATE INDEX retired_versions ON versions (retired) WHERE retired IS NOT NULL;
   CREATE INDEX chunked_versions ON versions (seq) WHERE inline = 0;
   CREATE INDEX conflict_copies ON versions (name) WHERE conflict = 1 AND retired IS NULL;
   CREATE TABLE contested (seq INTEGER PRIMARY KEY)`,
  // `since` and `retired_since` are this node's running time. `removals` are chunk files whose last record was freed.
  `CREATE TABLE retirements (seq INTEGER PRIMARY KEY, since INTEGER NOT NULL);
   CREATE TABLE trash (
     seq INTEGER PRIMARY KEY, id TEXT NOT NULL UNIQUE, since INTEGER NOT NULL, retired_since INTEGER, purge TEXT, operator TEXT,
     name TEXT, time INTEGER, size INTEGER, summary TEXT, body BLOB NOT NULL);
   CREATE INDEX trash_by_name ON trash (name, time DESC, id DESC);
   CREATE TABLE removals (chunk TEXT PRIMARY KEY) WITHOUT ROWID;
   CREATE TABLE free_lists (digest TEXT NOT NULL, position INTEGER NOT NULL, id TEXT NOT NULL, PRIMARY KEY (digest, position)) WITHOUT ROWID;
   CREATE INDEX free_lists_by_id ON free_lists (id);
   CREATE TABLE free_list_status (digest TEXT PRIMARY KEY, since INTEGER NOT NULL, done INTEGER NOT NULL) WITHOUT ROWID`,
  `CREATE INDEX records_by_serial ON records (${SERIAL_SQL})`,
];

interface Pending {
  readonly change: () => unknown;
  readonly resolve: (value: never) => void;
  readonly reject: (error: unknown) => void;
}

export class Database {
  /** The running time at which a write last failed. */
  failedAt = Number.NEGATIVE_INFINITY;
  /** Runs after each flush, before the commits resolve. */
  onDurable: () => void = () => undefined;
  readonly #env: Environment;
  readonly #statements = new Map<string, StatementSync>();
  #queue: Pending[] = [];
  #effects: (() => void)[] = [];
  #isDirty = false;
  #isRunning = false;

  constructor(env: Environment) {
    this.#env = env;
  }

  get<Row>(sql: string, ...values: SQLInputValue[]): Row | undefined {
    return this.#prepare(sql).get(...values) as Row | undefined;
  }

  all<Row>(sql: string, ...values: SQLInputValue[]): Row[] {
    return this.#prepare(sql).all(...values) as Row[];
  }

  /** Runs a statement that changes the database. Call it only inside `commit`. */
  run(sql: string, ...values: SQLInputValue[]): void {
    if (this.#prepare(sql).run(...values).changes > 0) this.#isDirty = true;
  }

  readState<Value>(key: string): Value | undefined {
    const row = this.get<{ value: string }>('SELECT value FROM state WHERE key = ?', key);
    return row === undefined ? undefined : (JSON.parse(row.value) as Value);
  }

  writeState(key: string, value: unknown): void {
    this.run('INSERT OR REPLACE INTO state VALUES (?, ?)', key, JSON.stringify(value));
  }

  /** Runs `change` in the next group commit. Resolves when the change, and everything that it has read, is durable. */
  commit<Value>(change: () => Value): Promise<Value> {
    return new Promise((resolve, reject) => {
      this.#queue.push({ change, resolve, reject });
      if (this.#isRunning) return;
      this.#isRunning = true;
      this.#env.after(0, () => void this.#drain());
    });
  }

  /** Schedules `effect` for when the current change is durable. Call it only inside `commit`. */
  whenDurable(effect: () => void): void {
    this.#effects.push(effect);
  }

  async #drain(): Promise<void> {
    const batch = this.#queue;
    this.#queue = [];
    try {
      const results = this.#transactWithRoom(batch);
      if (this.#isDirty) await this.#env.disk.flush();
      this.#isDirty = false;
      for (const effect of this.#effects.splice(0)) effect();
      this.onDurable();
      for (const [index, { resolve }] of batch.entries()) resolve(results[index] as never);
    } catch (error) {
      this.failedAt = this.#env.elapsed();
      const fault = new Fault(
        errors.fileStoreDiskUnwritable,
        `the store's index on ${this.#env.disk.description} cannot be written: ${messageOf(error)}`,
        {
          cause: error,
        },
      );
      for (const { reject } of batch) reject(fault);
    }
    if (this.#queue.length > 0) this.#env.after(0, () => void this.#drain());
    else this.#isRunning = false;
  }

  #transactWithRoom(batch: readonly Pending[]): unknown[] {
    try {
      return this.#transact(batch);
    } catch (error) {
      if (!this.#env.disk.makeRoom()) throw error;
      return this.#transact(batch);
    }
  }

  #transact(batch: readonly Pending[]): unknown[] {
    const { database } = this.#env;
    const earlierEffects = this.#effects.length;
    this.#prepare('SAVEPOINT batch').run();
    try {
      const results = batch.map(({ change }) => change());
      this.#prepare('RELEASE batch').run();
      return results;
    } catch (error) {
      this.#effects.length = earlierEffects;
      if (database.isTransaction) database.exec('ROLLBACK TO batch; RELEASE batch');
      throw error;
    }
  }

  #prepare(sql: string): StatementSync {
    let statement = this.#statements.get(sql);
    if (statement === undefined) {
      statement = this.#env.database.prepare(sql);
      this.#statements.set(sql, statement);
    }
    return statement;
  }
}
