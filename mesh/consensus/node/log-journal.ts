/**
 * What `ledger.journal` holds of the log, and how it gets there: a snapshot in pieces, the entries behind it, committed or not,
 * and hard states, of which the newest counts (C-33). Each change is a write for the driver; nothing is written here.
 */
import type { SealedEntry } from '../log.ts';
import { packEntry } from '../entry-codec.ts';
import { ENTRY_KINDS } from '../raft/config-history.ts';
import type { HardState } from '../raft/inputs.ts';
import { NO_BASE, RaftLog } from '../raft/raft-log.ts';
import type { StoredSnapshot } from '../snapshot/snapshot.ts';
import type { LedgerWrite, WriteTicket } from './log-effects.ts';
import { packHardState, packSnapshotPieces } from './stored-log.ts';

/** Hard states in the journal before it is written anew with one. */
const HARD_RECORDS_MAX = 1_024;

/** Mutable; owned by the log of one node. */
export class LogJournal {
  #snapshot: StoredSnapshot | null;
  #log: RaftLog;
  #hard: HardState | null;
  #hardCount = 0;
  #lastConfig: SealedEntry | undefined;
  #writes: LedgerWrite[] = [];

  constructor(snapshot: StoredSnapshot | null, entries: readonly SealedEntry[], hard: HardState | null) {
    this.#snapshot = snapshot;
    this.#log = new RaftLog(snapshot?.base ?? NO_BASE, entries);
    this.#hard = hard;
    this.#findConfig();
  }

  get snapshot(): StoredSnapshot | null {
    return this.#snapshot;
  }

  get hard(): HardState | null {
    return this.#hard;
  }

  get lastIndex(): number {
    return this.#log.lastIndex;
  }

  /** The newest entry behind the snapshot that says who votes. Asked for with every message, so it is not searched each time. */
  get lastConfig(): SealedEntry | undefined {
    return this.#lastConfig;
  }

  #findConfig(): void {
    this.#lastConfig = this.behind(this.#log.base.index).findLast(({ entry }) => entry.kind === ENTRY_KINDS.config);
  }

  behind(index: number): readonly SealedEntry[] {
    return this.#log.between(index, this.#log.lastIndex + 1);
  }

  /** Every beginning of the file is a state that was: a hard state is never ahead of the entries before it. */
  setHard(hard: HardState): void {
    this.#hard = { ...hard, commit: Math.min(hard.commit, this.#log.lastIndex) };
  }

  writeHard(): void {
    if (this.#hard === null) return;
    this.#hardCount += 1;
    if (this.#hardCount >= HARD_RECORDS_MAX) return this.rewrite();
    this.#writes.push({ kind: 'append', record: packHardState(this.#hard) });
  }

  append(entries: readonly SealedEntry[]): void {
    for (const sealed of entries) {
      this.#log.append(sealed);
      if (sealed.entry.kind === ENTRY_KINDS.config) this.#lastConfig = sealed;
      this.#writes.push({ kind: 'append', record: packEntry(sealed) });
    }
  }

  /** Appends without making the step wait for the disk. Term and vote must be unchanged. Snapshots keep these hard states from piling up. */
  appendInBackground(entries: readonly SealedEntry[], hard: HardState | null, ticket: WriteTicket): void {
    for (const sealed of entries) {
      this.#log.append(sealed);
      this.#writes.push({ kind: 'append', record: packEntry(sealed), ticket });
    }
    if (hard !== null) this.setHard(hard);
    if (this.#hard !== null) this.#writes.push({ kind: 'append', record: packHardState(this.#hard), ticket });
  }

  /** Entries from here on go; which. The file has to be written anew for it. */
  cut(from: number): readonly SealedEntry[] {
    const gone = this.behind(from - 1);
    if (gone.length > 0) this.#log.truncate(from);
    this.#findConfig();
    return gone;
  }

  /** A snapshot takes the place of the entries up to it. */
  keep(snapshot: StoredSnapshot): void {
    this.#snapshot = snapshot;
    this.#log.compact(snapshot.base.index);
    this.#findConfig();
    this.rewrite();
  }

  /** Another log is in the place of the one before; written when that is whole. */
  begin(snapshot: StoredSnapshot | null, entries: readonly SealedEntry[]): void {
    this.#snapshot = snapshot;
    this.#log = new RaftLog(snapshot?.base ?? NO_BASE, entries);
    this.#findConfig();
  }

  /** The whole file anew: the old one or the new one is there, whenever the power goes (P-5). */
  rewrite(): void {
    const pieces = this.#snapshot === null ? [] : packSnapshotPieces(this.#snapshot);
    const entries = this.behind(this.#log.base.index).map((sealed) => packEntry(sealed));
    this.#hardCount = 0;
    // What was to be appended stands in it.
    this.#writes = [{ kind: 'rewrite', records: [...pieces, ...entries, ...(this.#hard === null ? [] : [packHardState(this.#hard)])] }];
  }

  /** The writes since the last time. */
  take(): readonly LedgerWrite[] {
    const writes = this.#writes;
    this.#writes = [];
    return writes;
  }
}
