/** A SQLite database for history: it has a size limit, stops growing on a nearly full disk, and makes room by dropping its oldest rows. */
import { statfsSync } from 'node:fs';
import { dirname } from 'node:path';
import type { DatabaseSync } from 'node:sqlite';
import type { StateDatabase } from './database.ts';
import { DATABASE_NAME, type FeatureState } from './state.ts';

const PAGE_BYTES = 4_096;
const PAGES_MIN = 64;
/** The free disk space below which a history database stops growing, to leave room for the mesh's own state. */
const FREE_BYTES_MIN = 64 * 1024 * 1024;
const SQLITE_FULL = 13;
const ATTEMPTS_MAX = 8;
const PRAGMAS = 'PRAGMA cache_size = 32';

interface Options {
  readonly migrations: readonly string[];
  readonly bytesMax: number;
  /** Deletes about a tenth of the rows. */
  readonly dropOldest: (database: DatabaseSync) => void;
}

export class HistoryDatabase {
  readonly #state: FeatureState;
  readonly #options: Options;
  #opening: Promise<StateDatabase> | undefined;

  constructor(state: FeatureState, options: Options) {
    this.#state = state;
    this.#options = options;
  }

  /** Returns the database for reading, or undefined if nothing has been written yet. */
  async existing(): Promise<DatabaseSync | undefined> {
    return this.#opening !== undefined || this.#state.file({ name: DATABASE_NAME }).isInUse ? this.#open() : undefined;
  }

  /** Opens the database once. After a failure, the next use tries again. */
  #open(): Promise<StateDatabase> {
    this.#opening ??= this.#state
      .database({ migrations: this.#options.migrations, pragmas: PRAGMAS, skipsCheck: true })
      .catch((error: unknown) => {
        this.#opening = undefined;
        throw error;
      });
    return this.#opening;
  }

  /** Runs `write` in one transaction. If the database is full, drops the oldest rows and tries again. */
  async write(write: (database: DatabaseSync) => void): Promise<void> {
    const database = await this.#open();
    const { bavail, bsize } = statfsSync(dirname(database.file.path));
    const pages = bavail * bsize < FREE_BYTES_MIN ? PAGES_MIN : Math.ceil(this.#options.bytesMax / PAGE_BYTES);
    // SQLite raises a limit that is below the current size to that size.
    database.exec(`PRAGMA max_page_count = ${String(pages)}`);
    for (let attempt = 1; ; attempt += 1) {
      try {
        database.exec('BEGIN');
        write(database);
        database.exec('COMMIT');
        return;
      } catch (error) {
        if (database.isTransaction) database.exec('ROLLBACK');
        if (
          attempt === ATTEMPTS_MAX ||
          !(error instanceof Error && 'errcode' in error && error.errcode === SQLITE_FULL)
        )
          throw error;
        this.#options.dropOldest(database);
      }
    }
  }
}
