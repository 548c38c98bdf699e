/**
 * The contents of `ledger.journal`: snapshot pieces, later entries (committed or not) and hard states, of which the last applies (C-33). Changes are returned
 * as writes for the driver.
 */
import type { SealedEntry } from '../log.ts';
import { packEntry } from '../entry-codec.ts';
import { ENTRY_KINDS } from '../raft/config-history.ts';
import type { HardState } from '../raft/inputs.ts';
import { NO_BASE, RaftLog } from '../raft/raft-log.ts';
import type { StoredSnapshot } from '../snapshot/snapshot.ts';
import type { LedgerWrite, WriteTicket } from './log-effects.ts';
import { packHardState, packSnapshotPieces } from './stored-log.ts';

/** The journal is rewritten when it holds this many hard states. */
const HARD_RECORDS_MAX = 1_024;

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

  /** The last configuration entry after the snapshot. Cached, because every message needs it. */
  get lastConfig(): SealedEntry | undefined {
    return this.#lastConfig;
  }

  #findConfig(): void {
    this.#lastConfig = this.behind(this.#log.base.index).findLast(({ entry }) => entry.kind === ENTRY_KINDS.config);
  }

  behind(index: number): readonly SealedEntry[] {
    return this.#log.between(index, this.#log.lastIndex + 1);
  }

  /**
   * Sets the Raft hard state (term, vote and commit index) in memory. The commit index is clamped to the last entry, so
   * that every prefix of the file is a valid state.
   */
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

  /**
   * Appends entries and a hard state without making the step wait for the disk. Term and vote must be unchanged. The
   * hard states do not count towards a rewrite, because snapshots remove them.
   */
  appendInBackground(entries: readonly SealedEntry[], hard: HardState | null, ticket: WriteTicket): void {
    for (const sealed of entries) {
      this.#log.append(sealed);
      this.#writes.push({ kind: 'append', record: packEntry(sealed), ticket });
    }
    if (hard !== null) this.setHard(hard);
    if (this.#hard !== null) this.#writes.push({ kind: 'append', record: packHardState(this.#hard), ticket });
  }

  /** Removes and returns the entries from `from` on. The caller must rewrite the file. */
  cut(from: number): readonly SealedEntry[] {
    const gone = this.behind(from - 1);
    if (gone.length > 0) this.#log.truncate(from);
    this.#findConfig();
    return gone;
  }

  /** Compacts the journal to a snapshot. */
  keep(snapshot: StoredSnapshot): void {
    this.#snapshot = snapshot;
    this.#log.compact(snapshot.base.index);
    this.#findConfig();
    this.rewrite();
  }

  /** Replaces the log in memory. The caller writes it when it is complete. */
  begin(snapshot: StoredSnapshot | null, entries: readonly SealedEntry[]): void {
    this.#snapshot = snapshot;
    this.#log = new RaftLog(snapshot?.base ?? NO_BASE, entries);
    this.#findConfig();
  }

  /** Rewrites the file atomically (P-5). */
  rewrite(): void {
    const pieces = this.#snapshot === null ? [] : packSnapshotPieces(this.#snapshot);
    const entries = this.behind(this.#log.base.index).map((sealed) => packEntry(sealed));
    this.#hardCount = 0;
    // The rewrite includes all pending appends.
    this.#writes = [
      {
        kind: 'rewrite',
        records: [...pieces, ...entries, ...(this.#hard === null ? [] : [packHardState(this.#hard)])],
      },
    ];
  }

  /** Returns and clears the pending writes. */
  take(): readonly LedgerWrite[] {
    const writes = this.#writes;
    this.#writes = [];
    return writes;
  }
}
