/** A feature's SQLite database. `user_version` counts the migrations applied. */
import { existsSync, mkdirSync, statfsSync } from 'node:fs';
import { dirname } from 'node:path';
import { DatabaseSync, type StatementSync } from 'node:sqlite';
import { advise, inTerminal, listing } from '#core/errors/advice.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { STATE_FOLDER_MODE } from '#core/node/disk.ts';
import { type Condition, DamageError, type StateFile } from './state-file.ts';
import { isWritable } from '#core/node/try-system-call.ts';

const SQLITE = { readOnly: 8, ioError: 10, corrupt: 11, full: 13, cannotOpen: 14, notADatabase: 26 } as const;
/**
 * The least free disk space with which SQLite's shared-memory file is used. SQLite maps that file, and a write to a
 * mapping on a full disk can end the process with SIGBUS.
 */
const SHARED_MEMORY_FREE_BYTES_MIN = 16 * 1_024 * 1_024;
/** Pragmas that keep the write-ahead log small. By default it grows to 4 MB, however small the database is. */
const SMALL_LOG = 'PRAGMA wal_autocheckpoint = 128; PRAGMA journal_size_limit = 1048576';

export interface DatabaseOptions {
  /**
   * The SQL of each schema migration, in order. Migrations may only add, because a rolled-back agent opens the newer
   * file as it is.
   */
  readonly migrations: readonly string[];
  /**
   * Pragmas to run on every connection. By default a power cut can lose the last commits; set `PRAGMA synchronous =
   * FULL` where a commit must be durable.
   */
  readonly pragmas?: string;
  /**
   * Skips the integrity check, which reads the whole file when it is opened. Damage is then found only when a statement
   * encounters it.
   */
  readonly skipsCheck?: boolean;
  /** Copies the rows that can still be read from a damaged file into the new one. */
  readonly salvages?: boolean;
  /**
   * Called when the connection was closed because of damage, or because its read-only disk is writable again; the owner opens the
   * database anew. Without it, this object reconnects by itself, and only its prepared statements become invalid.
   */
  readonly onClosed?: () => void;
}

export class StateDatabase extends DatabaseSync {
  readonly file: StateFile;
  /** What was found when the file was last opened. */
  condition: Condition = 'new';
  readonly #options: DatabaseOptions;
  #isResetting = false;
  #needsConnection = false;

  constructor(file: StateFile, options: DatabaseOptions) {
    super(file.path, { open: false });
    this.file = file;
    this.#options = options;
    this.#open();
  }

  override exec(sql: string): void {
    this.#guard(() => super.exec(sql));
  }

  override prepare(sql: string): StatementSync {
    const statement = this.#guard(() => super.prepare(sql));
    for (const method of ['run', 'get', 'all'] as const) {
      const call = statement[method].bind(statement) as (...parameters: unknown[]) => unknown;
      Object.assign(statement, { [method]: (...parameters: unknown[]) => this.#guard(() => call(...parameters)) });
    }
    return statement;
  }

  override close(): void {
    this.#needsConnection = false;
    if (this.isOpen) super.close();
  }

  #open(): void {
    try {
      const { condition, value: isFresh } = this.file.open(() => this.#load());
      this.condition = condition;
      if (isFresh && condition === 'damaged') this.#salvage();
      this.#needsConnection = false;
    } catch (error) {
      throw new Fault(
        ERROR_CODE.stateDirectoryUnusable,
        `the database ${this.file.path} cannot be opened: ${messageOf(error)}`,
        {
          cause: error,
          effect: 'The database was not changed. Other features keep running.',
          next: inTerminal('Check the disk with `robonet doctor`, then try again.'),
        },
      );
    }
  }

  /** Connects, checks the file's integrity and applies missing migrations. Returns whether the file was created. */
  #load(): boolean {
    const { path, isExpected } = this.file;
    const existed = existsSync(path);
    mkdirSync(dirname(path), { recursive: true, mode: STATE_FOLDER_MODE });
    try {
      const { bavail, bsize } = statfsSync(dirname(path));
      const applied = this.#connect(bavail * bsize < SHARED_MEMORY_FREE_BYTES_MIN ? 'EXCLUSIVE' : 'NORMAL');
      const { migrations, skipsCheck = false, pragmas = '' } = this.#options;
      if (existed && isExpected && applied === 0 && migrations.length > 0) throw new DamageError('it is empty');
      const verdict =
        existed && !skipsCheck ? String(super.prepare('PRAGMA quick_check(1)').get()?.['quick_check']) : 'ok';
      if (verdict !== 'ok') throw new DamageError(verdict.replaceAll('\n', ' '));
      for (const [index, sql] of migrations.entries())
        if (index >= applied) super.exec(`BEGIN; ${sql}; PRAGMA user_version = ${String(index + 1)}; COMMIT`);
      // The schema must be durable before the file is marked as expected.
      if (applied === 0) super.exec('PRAGMA wal_checkpoint');
      super.exec(pragmas);
      return !existed;
    } catch (error) {
      if (this.isOpen) super.close();
      throw isDamage(error) ? new DamageError(messageOf(error)) : error;
    }
  }

  /**
   * Opens the connection, and returns the number of migrations applied so far. An exclusive lock makes the
   * shared-memory file unnecessary.
   */
  #connect(lockingMode: 'EXCLUSIVE' | 'NORMAL'): number {
    super.open();
    try {
      super.exec(
        `PRAGMA locking_mode = ${lockingMode}; PRAGMA journal_mode = WAL; PRAGMA synchronous = NORMAL; PRAGMA foreign_keys = ON; ${SMALL_LOG}`,
      );
      return Number(super.prepare('PRAGMA user_version').get()?.['user_version']);
    } catch (error) {
      if (
        lockingMode !== 'NORMAL' ||
        ![SQLITE.ioError, SQLITE.full, SQLITE.cannotOpen].some((code) => code === codeOf(error))
      )
        throw error;
      super.close();
      return this.#connect('EXCLUSIVE');
    }
  }

  #salvage(): void {
    const { asidePath } = this.file;
    if (this.#options.salvages !== true || asidePath === undefined) return;
    const tables = super
      .prepare("SELECT name FROM sqlite_schema WHERE type = 'table' AND name NOT LIKE 'sqlite_%'")
      .all();
    super.exec('BEGIN');
    // Reading from both ends leaves out only the rows between the first and the last damaged page.
    for (const { name } of tables) for (const order of ['ASC', 'DESC']) this.#copyRows(asidePath, String(name), order);
    super.exec('COMMIT');
  }

  #copyRows(from: string, table: string, order: string): void {
    let source: DatabaseSync | undefined;
    try {
      source = new DatabaseSync(from, { readOnly: true });
      let insert: StatementSync | undefined;
      for (const row of source.prepare(`SELECT rowid AS _rowid_, * FROM ${table} ORDER BY rowid ${order}`).iterate()) {
        const columns = Object.keys(row);
        insert ??= super.prepare(
          `INSERT OR IGNORE INTO ${table} (${columns.join()}) VALUES (${columns.map(() => '?').join()})`,
        );
        insert.run(...Object.values(row));
      }
    } catch (error) {
      if (codeOf(error) === undefined) throw error;
    } finally {
      source?.close();
    }
  }

  #guard<Result>(action: () => Result): Result {
    if (this.#needsConnection) this.#open();
    try {
      return action();
    } catch (error) {
      if (codeOf(error) === SQLITE.readOnly && isWritable(this.file.path)) this.#reset(undefined);
      if (!isDamage(error)) throw error;
      this.#reset(messageOf(error));
      throw new Fault(ERROR_CODE.stateDirectoryUnusable, `the database ${this.file.path} is damaged`, {
        cause: error,
        effect: 'The file is set aside and replaced.',
        next: advise`Try again. ${listing('status')} says what was lost.`,
        retry: 'now',
      });
    }
  }

  /**
   * Closes the connection and replaces a damaged file. It first waits for the caller's stack to unwind, so that the
   * rest of its transaction cannot reach the new file.
   */
  #reset(damage: string | undefined): void {
    if (this.#isResetting) return;
    this.#isResetting = true;
    queueMicrotask(() => {
      this.#isResetting = false;
      if (!this.isOpen) return;
      super.close();
      const { onClosed } = this.#options;
      this.#needsConnection = onClosed === undefined;
      try {
        if (damage !== undefined) this.file.setAside(damage);
        if (onClosed !== undefined) return;
        this.#open();
        if (damage === undefined) return;
        this.condition = 'damaged';
        this.#salvage();
      } catch {
        // The disk refuses writes. The next use opens the file again and gets that error.
      } finally {
        onClosed?.();
      }
    });
  }
}

const isDamage = (error: unknown): boolean => codeOf(error) === SQLITE.corrupt || codeOf(error) === SQLITE.notADatabase;

/** SQLite's primary result code. */
function codeOf(error: unknown): number | undefined {
  return error instanceof Error && 'errcode' in error && typeof error.errcode === 'number'
    ? error.errcode & 0xff
    : undefined;
}
