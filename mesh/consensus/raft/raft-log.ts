/** The in-memory log after the snapshot. Because entries are hash-chained, two logs that match at an index match at all earlier ones. */
import { bytesEqual } from '#core/bytes/bytes.ts';
import { assert } from '#core/errors/assert.ts';
import { LOG_LIMITS } from '../limits.ts';
import type { LogBase, LogEnd, SealedEntry } from '../log.ts';

/** The base of a log that was never compacted. */
export const NO_BASE: LogBase = { index: 0, term: 0, digest: new Uint8Array(32) };

/**
 * The log entries after the snapshot, in memory. Invariants: each entry holds the digest of the previous entry, and
 * terms never decrease.
 */
export class RaftLog {
  #base: LogBase;
  #entries: SealedEntry[];

  constructor(base: LogBase, entries: readonly SealedEntry[]) {
    this.#base = base;
    this.#entries = [...entries];
  }

  get base(): LogBase {
    return this.#base;
  }

  get lastIndex(): number {
    return this.#base.index + this.#entries.length;
  }

  get end(): LogEnd {
    return { index: this.lastIndex, term: this.#entries.at(-1)?.entry.term ?? this.#base.term };
  }

  get headDigest(): Uint8Array {
    return this.#entries.at(-1)?.digest ?? this.#base.digest;
  }

  get count(): number {
    return this.#entries.length;
  }

  at(index: number): SealedEntry | undefined {
    return this.#entries[index - this.#base.index - 1];
  }

  /** The term of an entry or of the base; undefined for a compacted or unknown index. */
  termAt(index: number): number | undefined {
    return index === this.#base.index ? this.#base.term : this.at(index)?.entry.term;
  }

  digestAt(index: number): Uint8Array | undefined {
    return index === this.#base.index ? this.#base.digest : this.at(index)?.digest;
  }

  append(sealed: SealedEntry): void {
    assert(sealed.entry.index === this.lastIndex + 1, 'log entries are appended in order');
    assert(bytesEqual(sealed.entry.previous, this.headDigest), 'an entry names the digest of the one before');
    this.#entries.push(sealed);
  }

  /** Removes the entries from index `from` on. */
  truncate(from: number): void {
    assert(from > this.#base.index, 'what is in a snapshot is never taken back');
    this.#entries.length = Math.min(this.#entries.length, from - this.#base.index - 1);
  }

  /**
   * Returns the index through which to compact the log for a snapshot at `index`, keeping at most `entriesMax` entries
   * and `keptBytesMax` bytes before the snapshot.
   */
  compactionPoint(index: number, entriesMax: number): number {
    let bytes = 0;
    for (let at = index; at > Math.max(this.#base.index, index - entriesMax); at -= 1) {
      bytes += this.at(at)?.bytes.length ?? 0;
      if (bytes > LOG_LIMITS.keptBytesMax) return at;
    }
    return index - entriesMax;
  }

  /** Drops the entries up to `through`, which a snapshot covers. */
  compact(through: number): void {
    const last = this.at(through);
    if (last === undefined) return;
    this.#entries = this.#entries.slice(through - this.#base.index);
    this.#base = { index: through, term: last.entry.term, digest: last.digest };
  }

  /** Empties the log and sets its base to a snapshot. */
  reset(base: LogBase): void {
    this.#base = base;
    this.#entries = [];
  }

  /** The available entries strictly between two indexes. */
  between(after: number, before: number): readonly SealedEntry[] {
    return this.#entries.slice(Math.max(0, after - this.#base.index), Math.max(0, before - this.#base.index - 1));
  }

  /** Returns as many entries from `index` on as fit the limits, and at least one if that entry exists. */
  from(index: number, limits: { readonly entriesMax: number; readonly bytesMax: number }): readonly SealedEntry[] {
    const out: SealedEntry[] = [];
    let bytes = 0;
    for (let at = index; out.length < limits.entriesMax; at += 1) {
      const sealed = this.at(at);
      if (sealed === undefined) break;
      bytes += sealed.bytes.length + sealed.signature.length + 16;
      if (bytes > limits.bytesMax && out.length > 0) break;
      out.push(sealed);
    }
    return out;
  }

  /** The highest index up to `index` whose term is at most `term`, so that a conflicting term is skipped in one step. */
  lastWithTermAtMost(index: number, term: number): LogEnd {
    let at = Math.min(index, this.lastIndex);
    while (at > this.#base.index && (this.termAt(at) ?? 0) > term) at -= 1;
    return { index: at, term: this.termAt(at) ?? 0 };
  }
}
