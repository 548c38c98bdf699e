/**
 * The committed log on this node: a snapshot, the entries retained with it, and all later entries. Also derives the voters, their signing keys and the applied
 * proposals.
 */
import type { CryptoPort } from '#core/crypto/crypto.ts';
import { assert } from '#core/errors/assert.ts';
import type { Configuration } from '../config/configuration.ts';
import { openEntry } from '../entry-codec.ts';
import { type LogBase, type SealedEntry, STORE_ENTRY } from '../log.ts';
import { ConfigHistory, ENTRY_KINDS } from '../raft/config-history.ts';
import { ProposalTable } from '#mesh/consensus/proposal-table.ts';
import { NO_BASE, RaftLog } from '../raft/raft-log.ts';
import { decodeSnapshot, type StoredSnapshot } from '../snapshot/snapshot.ts';
import type { LogKeyPort } from './other-history.ts';

/** The initial configuration and keys of the mesh. */
export interface LogOrigin {
  readonly founded: Configuration;
  /** Creates a tracker of the voters' signing keys, in its state before the first entry. */
  readonly keys: () => LogKeyPort;
}

/** A verified snapshot and its retained entries. */
export interface OpenSnapshot {
  readonly stored: StoredSnapshot;
  readonly kept: readonly SealedEntry[];
}

/** The application state at the snapshot's index. */
export interface LogState {
  readonly index: number;
  readonly form: number;
  readonly state: Uint8Array;
}

/** The retained entries of a verified snapshot. */
export function keptIn(crypto: CryptoPort, { bytes }: StoredSnapshot): readonly SealedEntry[] {
  return (decodeSnapshot(bytes)?.kept ?? []).flatMap(
    (packed) => openEntry(crypto, packed.bytes, packed.signature) ?? [],
  );
}

/** An upper estimate of the bytes that signature and framing add to each entry in the journal. */
const RECORD_HEAD_BYTES = 128;

export class CommittedLog {
  readonly #origin: LogOrigin;
  #snapshot: OpenSnapshot | null = null;
  #log = new RaftLog(NO_BASE, []);
  #keys: LogKeyPort;
  #configs: ConfigHistory;
  #proposals = new ProposalTable();
  /** Indexes of entries that repeat an earlier proposal. */
  readonly #repeats = new Set<number>();
  #bytes = 0;
  #bytesSinceSnapshot = 0;
  #repairs: readonly SealedEntry[] = [];

  constructor(origin: LogOrigin, snapshot: OpenSnapshot | null) {
    this.#origin = origin;
    this.#keys = origin.keys();
    this.#configs = new ConfigHistory({ index: 0, config: origin.founded });
    this.begin(snapshot);
  }

  /** Resets the log to a snapshot, or to empty. */
  begin(snapshot: OpenSnapshot | null): void {
    const content = snapshot === null ? undefined : decodeSnapshot(snapshot.stored.bytes);
    assert(snapshot === null || content !== undefined, 'a snapshot is judged before it is used');
    const base = content?.base ?? NO_BASE;
    this.#snapshot = snapshot;
    this.#log = new RaftLog(base, []);
    this.#keys = this.#origin.keys();
    for (const { entry } of snapshot?.kept ?? []) this.#keys.took(entry);
    this.#configs = new ConfigHistory({ index: base.index, config: content?.config ?? this.#origin.founded });
    this.#proposals = content?.proposals ?? new ProposalTable();
    this.#repeats.clear();
    this.#repairs = snapshot?.kept.filter(({ entry }) => entry.kind === ENTRY_KINDS.repair) ?? [];
    this.#bytes = 0;
    this.#bytesSinceSnapshot = 0;
  }

  get lastIndex(): number {
    return this.#log.lastIndex;
  }

  /** The index, term and digest of the last entry, or of the snapshot if no entry follows it. */
  get end(): LogBase {
    return { ...this.#log.end, digest: this.#log.headDigest };
  }

  /** Entries up to this index may have been compacted. */
  get baseIndex(): number {
    return this.#log.base.index;
  }

  get snapshot(): OpenSnapshot | null {
    return this.#snapshot;
  }

  /** The snapshot's application state; null without a snapshot. */
  get state(): LogState | null {
    const content = this.#snapshot === null ? undefined : decodeSnapshot(this.#snapshot.stored.bytes);
    return content === undefined ? null : { index: content.base.index, form: content.form, state: content.state };
  }

  /** The latest committed configuration. */
  get config(): Configuration {
    return this.#configs.newest.config;
  }

  /** Every repair of a lost quorum, the newest last. */
  get repairs(): readonly SealedEntry[] {
    return this.#repairs;
  }

  get keys(): LogKeyPort {
    return this.#keys;
  }

  get proposals(): ProposalTable {
    return this.#proposals;
  }

  /** An upper estimate of the log's size on disk, including its snapshot. */
  get bytes(): number {
    return (
      this.#bytes +
      RECORD_HEAD_BYTES * (this.#log.lastIndex - this.#log.base.index) +
      (this.#snapshot?.stored.bytes.length ?? 0)
    );
  }

  get bytesSinceSnapshot(): number {
    return this.#bytesSinceSnapshot;
  }

  /** All available entries, in order. Before the snapshot, these are the retained entries and a few for lagging peers. */
  get entries(): readonly SealedEntry[] {
    const kept = this.#snapshot?.kept.filter(({ entry }) => entry.index <= this.#log.base.index) ?? [];
    return [...kept, ...this.#log.between(this.#log.base.index, this.#log.lastIndex + 1)];
  }

  at(index: number): SealedEntry | undefined {
    return this.#log.at(index) ?? this.#snapshot?.kept.find(({ entry }) => entry.index === index);
  }

  /** Returns the digest of the entry at `index`, or undefined if that entry is compacted or unknown. */
  digestAt(index: number): Uint8Array | undefined {
    return this.#log.digestAt(index) ?? this.at(index)?.digest;
  }

  behind(index: number): readonly SealedEntry[] {
    return this.#log.between(index, this.#log.lastIndex + 1);
  }

  from(index: number, limits: { readonly entriesMax: number; readonly bytesMax: number }): readonly SealedEntry[] {
    return index <= this.#log.base.index ? [] : this.#log.from(index, limits);
  }

  configAt(index: number): Configuration {
    return this.#configs.at(index);
  }

  /** Whether the entry repeats a proposal that was applied before: then it changes nothing. */
  isRepeat(index: number): boolean {
    return this.#repeats.has(index);
  }

  /** The signing keys after the entry at `index`. */
  keysAfter(index: number): LogKeyPort {
    const keys = this.#origin.keys();
    for (const { entry } of [...(this.#snapshot?.kept ?? []), ...this.behind(this.#snapshot?.stored.base.index ?? 0)])
      if (entry.index <= index) keys.took(entry);
    return keys;
  }

  /** Appends a committed entry. Returns whether it repeats an earlier proposal. */
  commit(sealed: SealedEntry): boolean {
    const { entry } = sealed;
    this.#log.append(sealed);
    this.#keys.took(entry);
    this.#configs.appended(sealed);
    this.#bytes += sealed.bytes.length;
    this.#bytesSinceSnapshot += sealed.bytes.length;
    if (entry.kind === ENTRY_KINDS.repair) this.#repairs = [...this.#repairs, sealed];
    if (entry.kind === STORE_ENTRY || Object.values<string>(ENTRY_KINDS).includes(entry.kind)) return false;
    const isRepeat = this.#proposals.indexOf(entry.key) !== undefined;
    if (isRepeat) this.#repeats.add(entry.index);
    else this.#proposals.add(entry.key, entry.index);
    return isRepeat;
  }

  /** Removes and returns all entries after `index`. */
  cut(index: number): readonly SealedEntry[] {
    const dropped = this.behind(index);
    const stay = this.entries.filter(({ entry }) => entry.index <= index);
    const base = this.#snapshot?.stored.base.index ?? 0;
    // A cut before the snapshot restarts the log from its beginning.
    this.begin(index < base ? null : this.#snapshot);
    for (const sealed of stay) if (sealed.entry.index === this.lastIndex + 1) this.commit(sealed);
    return dropped;
  }

  /** Compacts the log to a snapshot, keeping `spare` earlier entries for lagging peers. */
  keep(snapshot: OpenSnapshot, spare: number): void {
    this.#snapshot = snapshot;
    const through = this.#log.compactionPoint(snapshot.stored.base.index, spare);
    const before = this.#log.base.index;
    for (const { bytes } of this.#log.between(before, through + 1)) this.#bytes -= bytes.length;
    this.#bytesSinceSnapshot = this.behind(snapshot.stored.base.index).reduce(
      (sum, { bytes }) => sum + bytes.length,
      0,
    );
    this.#log.compact(through);
    this.#configs.compact(through);
    for (const index of this.#repeats) if (index <= through) this.#repeats.delete(index);
  }
}
