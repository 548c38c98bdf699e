/** A SQLite database for history: it has a size limit, stops growing on a nearly full disk, and makes room by dropping its oldest rows. */
import { statfsSync } from 'node:fs';
import type { DatabaseSync } from 'node:sqlite';
import type { Platform } from './feature.ts';

const PAGE_BYTES = 4_096;
const PAGES_MIN = 64;
/** Left for the mesh's own state. */
const FREE_BYTES_MIN = 64 * 1024 * 1024;
const SQLITE_FULL = 13;
const ATTEMPTS_MAX = 8;

interface Options {
  readonly migrations: readonly string[];
  readonly bytesMax: number;
  /** Deletes about a tenth of the rows. */
  readonly dropOldest: (database: DatabaseSync) => void;
}

export class HistoryDatabase {
  readonly #platform: Pick<Platform, 'database' | 'directory'>;
  readonly #options: Options;
  #opening: Promise<DatabaseSync> | undefined;

  constructor(platform: Pick<Platform, 'database' | 'directory'>, options: Options) {
    this.#platform = platform;
    this.#options = options;
  }

  /** A failure is tried again on the next use. */
  open(): Promise<DatabaseSync> {
    this.#opening ??= this.#platform
      .database(this.#options.migrations)
      .then((database) => {
        database.exec('PRAGMA cache_size = 32; PRAGMA wal_autocheckpoint = 128; PRAGMA journal_size_limit = 1048576');
        return database;
      })
      .catch((error: unknown) => {
        this.#opening = undefined;
        throw error;
      });
    return this.#opening;
  }

  /** Runs `write` in one transaction, again after each time that room was made. */
  async write(write: (database: DatabaseSync) => void): Promise<void> {
    const database = await this.open();
    const { bavail, bsize } = statfsSync(this.#platform.directory);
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
        if (attempt === ATTEMPTS_MAX || !(error instanceof Error && 'errcode' in error && error.errcode === SQLITE_FULL)) throw error;
        this.#options.dropOldest(database);
      }
    }
  }
}
