/**
 * An append-only journal file; framing and recovery are in `core/journal`. Appends reach the kernel at once, and are synced on request. After a failed write or
 * fsync, every call throws the same fault.
 */
import * as fs from 'node:fs';
import { JOURNAL_BYTES_MAX, JOURNALS_ASIDE_MAX } from '#core/journal/limits.ts';
import type { Checksum } from '#core/journal/record.ts';
import { encodeBatches } from '#core/journal/record.ts';
import { type Recovery, recoverJournal, salvageRecords } from '#core/journal/recovery.ts';
import { concat } from '#core/bytes/bytes.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import {
  type DiskCalls,
  attempt,
  moveAside,
  openForAppend,
  readAll,
  readWholeFile,
  replaceFile,
  writeAll,
} from './disk.ts';

/** Called once records are durable, or with the fault that prevented it. */
type Durable = (fault: unknown) => void;

/** What was found when a journal was opened. */
export interface JournalOpened {
  readonly journal: JournalFile;
  /** The payloads of the intact records, in order. */
  readonly records: readonly Uint8Array[];
  /** `torn`: an unfinished end was cut off (event STATE_TAIL_REPAIRED). `corrupt`: the damaged file was moved aside and the node is degraded. */
  readonly state: Recovery['state'];
  /** The number of bytes from the first damage to the end of the original file. */
  readonly bytesLost: number;
  /** The path to which the damaged file was moved; null unless the state is `corrupt`. */
  readonly movedTo: string | null;
  /** The number of records before the damage, if later ones were salvaged; otherwise null. */
  readonly unreadableAt: number | null;
}

/**
 * Opens or creates a journal, and repairs it if possible.
 * @param salvage also return the valid records after a damaged one; only for records that are signed individually
 */
export function openJournal(path: string, checksum: Checksum, calls: DiskCalls = fs, salvage = false): JournalOpened {
  const descriptor = openForAppend(path, calls);
  const bytes = attempt('read', path, () => readAll(path, descriptor, JOURNAL_BYTES_MAX, calls));
  const recovery = recoverJournal(checksum, bytes);
  const bytesLost = bytes.length - recovery.validBytes;
  if (recovery.state === 'corrupt') {
    calls.closeSync(descriptor);
    const movedTo = freeName(path, calls);
    moveAside(path, movedTo, calls);
    const journal = new JournalFile(path, checksum, openForAppend(path, calls), 0, calls);
    const behind = salvage ? salvageRecords(checksum, bytes, recovery.validBytes) : [];
    const records = [...recovery.records, ...behind];
    journal.rewrite(records);
    return {
      journal,
      records,
      state: 'corrupt',
      bytesLost,
      movedTo,
      unreadableAt: salvage ? recovery.records.length : null,
    };
  }
  if (recovery.state === 'torn') {
    attempt('write', path, () => {
      calls.ftruncateSync(descriptor, recovery.validBytes);
      calls.fsyncSync(descriptor);
    });
  }
  return {
    journal: new JournalFile(path, checksum, descriptor, recovery.validBytes, calls),
    records: recovery.records,
    state: recovery.state,
    bytesLost,
    movedTo: null,
    unreadableAt: null,
  };
}

/**
 * Invariants: the file holds whole records up to `bytes`; at most the last of them is not confirmed by the disk, so that a
 * power cut leaves a torn tail and never a hole; after a fault nothing is written any more.
 */
export class JournalFile {
  readonly path: string;
  readonly #checksum: Checksum;
  readonly #calls: DiskCalls;
  #descriptor: number;
  #bytes: number;
  #unsynced = false;
  #closed = false;
  #fault: Fault | undefined;
  /** Payloads for the next background sync, and their callbacks. */
  #queued: Uint8Array[] = [];
  #waiting: Durable[] = [];
  /** The descriptor that a background sync is using. */
  #syncing: number | null = null;

  constructor(path: string, checksum: Checksum, descriptor: number, bytes: number, calls: DiskCalls = fs) {
    this.path = path;
    this.#checksum = checksum;
    this.#descriptor = descriptor;
    this.#bytes = bytes;
    this.#calls = calls;
  }

  /** The size of the file, by which the caller decides when to compact it. */
  get bytes(): number {
    return this.#bytes;
  }

  /** Appends the payloads, batched into one record if they fit. They are durable only after {@link sync}. */
  append(...payloads: readonly Uint8Array[]): void {
    for (const record of encodeBatches(this.#checksum, [...this.#queued.splice(0), ...payloads])) {
      this.sync();
      this.#guard(() => {
        writeAll(this.#descriptor, record, this.#calls, this.#bytes);
        this.#bytes += record.length;
        this.#unsynced = true;
      });
    }
  }

  /** Group commit: syncs on the thread pool, and everything appended during one sync shares the next. `done` is never called synchronously. */
  appendInBackground(payloads: readonly Uint8Array[], done: Durable): void {
    this.#queued.push(...payloads);
    this.#waiting.push(done);
    if (this.#syncing === null) this.#commitGroup();
  }

  #commitGroup(): void {
    const waiting = this.#waiting.splice(0);
    const descriptor = this.#descriptor;
    let end = 0;
    const finish = (error: unknown): void => {
      this.#syncing = null;
      if (this.#closed || descriptor !== this.#descriptor) this.#calls.closeSync(descriptor);
      else if (error === null && end === this.#bytes) this.#unsynced = false;
      if (this.#closed) return;
      if (error !== null)
        this.#fault ??= new Fault(ERROR_CODE.stateFileUnwritable, `${this.path} cannot be written`, { cause: error });
      if (this.#waiting.length > 0) this.#commitGroup();
      for (const done of waiting) done(this.#fault);
    };
    this.#syncing = descriptor;
    try {
      this.append();
      end = this.#bytes;
      if (this.#calls.fdatasync !== undefined) return this.#calls.fdatasync(descriptor, finish);
      this.sync();
      setImmediate(finish, null);
    } catch (error) {
      setImmediate(finish, error);
    }
  }

  /** Closes the file descriptor, unless a background sync is using it and will close it afterwards. */
  #closeDescriptor(): void {
    if (this.#syncing !== this.#descriptor) this.#calls.closeSync(this.#descriptor);
  }

  /** Flushes all appended records to the disk. Does nothing if they are already durable. */
  sync(): void {
    if (this.#queued.length > 0) this.append();
    if (!this.#unsynced && this.#fault === undefined) return;
    this.#guard(() => {
      this.#calls.fdatasyncSync(this.#descriptor);
      this.#unsynced = false;
    });
  }

  /** Replaces all records atomically and durably. Used for compaction. */
  rewrite(payloads: readonly Uint8Array[]): void {
    this.#guard(() => {
      const bytes = concat(...encodeBatches(this.#checksum, payloads));
      replaceFile(this.path, bytes, undefined, this.#calls);
      this.#queued = [];
      this.#closeDescriptor();
      this.#descriptor = openForAppend(this.path, this.#calls);
      this.#bytes = bytes.length;
      this.#unsynced = false;
    });
  }

  /** Like {@link rewrite}, but first keeps a copy of the current file for inspection. */
  rewriteKeeping(payloads: readonly Uint8Array[]): void {
    this.#guard(() => {
      const bytes = readWholeFile(this.path, JOURNAL_BYTES_MAX, this.#calls);
      if (bytes !== undefined) replaceFile(freeName(this.path, this.#calls), bytes, undefined, this.#calls);
    });
    this.rewrite(payloads);
  }

  /** Syncs and closes the file. Further calls do nothing. */
  close(): void {
    if (this.#closed) return;
    this.#closed = true;
    try {
      if (this.#fault === undefined) this.sync();
    } finally {
      this.#closeDescriptor();
      this.#fault ??= new Fault(ERROR_CODE.stateFileUnwritable, `${this.path} has been closed`);
    }
  }

  #guard(action: () => void): void {
    if (this.#fault !== undefined) throw this.#fault;
    try {
      attempt('write', this.path, action);
    } catch (error) {
      this.#fault =
        error instanceof Fault
          ? error
          : new Fault(ERROR_CODE.stateFileUnwritable, `${this.path} cannot be written`, { cause: error });
      throw error;
    }
  }
}

/**
 * Returns the first unused name of `PATH.corrupt-1`, `-2`, …, so that earlier corrupt files are kept. If all are used,
 * returns the last.
 */
function freeName(path: string, calls: DiskCalls): string {
  for (let number = 1; number <= JOURNALS_ASIDE_MAX; number += 1) {
    const name = `${path}.corrupt-${String(number)}`;
    if (calls.lstatSync(name, { throwIfNoEntry: false }) === undefined) return name;
  }
  return `${path}.corrupt-${String(JOURNALS_ASIDE_MAX)}`; // the newest damage replaces the one before
}
