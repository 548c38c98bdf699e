/**
 * A SQLite substitute for the replicated store on a node that has none, so that the node's schedules run on the same
 * code.
 */
import type { DatabaseSync } from 'node:sqlite';
import type { Committed, Entry, Transaction } from '#mesh/store/types.ts';
import type { Backend } from './repository.ts';

export class LocalStore implements Backend {
  readonly #database: DatabaseSync;
  readonly #entries = new Map<string, Entry<unknown>>();
  readonly #listeners = new Set<{ readonly prefix: string; readonly listener: () => void }>();
  #revision = 1;

  readonly local: Backend['local'] = {
    get: (key) => this.#entries.get(key),
    list: (prefix) => ({
      entries: [...this.#entries.values()].filter(({ key }) => key.startsWith(prefix)),
      revision: this.#revision,
      more: false,
    }),
  };

  constructor(database: DatabaseSync) {
    this.#database = database;
    for (const { key, value } of database.prepare('SELECT key, value FROM local_store').all())
      this.#set(String(key), JSON.parse(String(value)));
  }

  /** Applies the writes atomically if all checks pass. Supports only revision checks, puts and deletions. */
  transact({ checks = [], writes }: Transaction<unknown>): Promise<Committed> {
    const succeeded = checks.every(
      (check) => check.kind === 'revision' && (this.#entries.get(check.key)?.revision ?? 0) === check.equals,
    );
    if (succeeded) this.#apply(writes);
    return Promise.resolve({ succeeded, revision: this.#revision, deleted: 0 });
  }

  onChange(prefix: string, listener: () => void): () => void {
    const subscription = { prefix, listener };
    this.#listeners.add(subscription);
    return () => void this.#listeners.delete(subscription);
  }

  #apply(writes: Transaction<unknown>['writes']): void {
    const changes = writes.flatMap((write): (readonly [string, unknown])[] => {
      if (write.kind === 'put') return [[write.key, write.value]];
      return write.kind === 'delete'
        ? [[write.key, undefined]]
        : this.local.list(write.prefix).entries.map(({ key }) => [key, undefined]);
    });
    this.#database.exec('BEGIN');
    try {
      for (const [key, value] of changes)
        if (value === undefined) this.#database.prepare('DELETE FROM local_store WHERE key = ?').run(key);
        else this.#database.prepare('REPLACE INTO local_store VALUES (?, ?)').run(key, JSON.stringify(value));
      this.#database.exec('COMMIT');
    } finally {
      if (this.#database.isTransaction) this.#database.exec('ROLLBACK');
    }
    this.#revision += 1;
    for (const [key, value] of changes) this.#set(key, value);
    for (const { prefix, listener } of this.#listeners)
      if (changes.some(([key]) => key.startsWith(prefix))) queueMicrotask(listener);
  }

  #set(key: string, value: unknown): void {
    if (value === undefined) this.#entries.delete(key);
    else this.#entries.set(key, { key, value, revision: this.#revision, created: 0, lease: 0 });
  }
}
