/** The node's SQLite database, with group commit: all changes that arrive during one flush share the next. */
import type { SQLInputValue, StatementSync } from 'node:sqlite';
import { Fault } from '#core/errors/fault.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import type { Environment } from './environment.ts';
import { errors } from '#agent/features/storage/objects/public/errors.ts';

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
