/**
 * Fetches and verifies a member's whole log from the genesis. The local log is unchanged until the copy is complete (C-56). The member is trusted to send only
 * committed entries.
 */
import { bytesEqual } from '#core/bytes/bytes.ts';
import { openEntry, verifyEntry } from '../entry-codec.ts';
import { LOG_LIMITS } from '../limits.ts';
import type { SealedEntry } from '../log.ts';
import { keptIn, type OpenSnapshot } from '../node/committed-log.ts';
import { lineageOf } from '../node/lineage.ts';
import type { MeshLogOptions } from '../node/log-options.ts';
import type { Fetch, Fetched } from '../node/log-peer.ts';
import type { LogKeyPort } from '../node/other-history.ts';
import { SnapshotTransfer } from '../node/snapshot-transfer.ts';
import { RAFT_LIMITS } from '../raft/limits.ts';
import { judgeSnapshot } from '../snapshot/judge.ts';
import type { SnapshotContent } from '../snapshot/snapshot.ts';
import { endOf, type WholeLog } from './whole-log.ts';

/** The inputs for verifying a log of this mesh. */
export type CopyOptions = Pick<MeshLogOptions, 'crypto' | 'mesh' | 'founded' | 'keys' | 'understands'>;

/**
 * The result of receiving part of a log: `more` is needed, the part was `stale` (not the one requested), the copy is
 * `whole`, or the reason why the log is invalid.
 */
export type Copied = 'more' | 'stale' | 'whole' | { readonly why: string };

export class LogCopy implements WholeLog {
  snapshot: OpenSnapshot | null = null;
  entries: SealedEntry[] = [];
  /** The next request to send to the member whose log is being copied. */
  wants: Fetch = { kind: 'fetch', from: 1 };
  readonly #options: CopyOptions;
  #length: number;
  readonly #transfer = new SnapshotTransfer();
  #keys: LogKeyPort;
  #bytes = 0;

  /** @param length the commit index that the member reported */
  constructor(options: CopyOptions, length: number) {
    this.#options = options;
    this.#length = length;
    this.#keys = options.keys();
  }

  /**
   * Sets a new target length for a completed copy, because the member's log may have grown. Returns whether the copy is
   * still complete.
   */
  extendTo(length: number): boolean {
    this.#length = length;
    return endOf(this).index >= length;
  }

  take(part: Fetched): Copied {
    const copied = part.kind === 'append' ? this.#takeEntries(part) : this.#takePiece(part);
    if (this.#bytes > LOG_LIMITS.logBytesMax) return { why: 'the log exceeds the size limit' };
    if (copied !== undefined) return copied;
    const { index } = endOf(this);
    this.wants = { kind: 'fetch', from: index + 1 };
    return index >= this.#length ? 'whole' : 'more';
  }

  #takeEntries({ entries }: Extract<Fetched, { kind: 'append' }>): Copied | undefined {
    const { crypto } = this.#options;
    const { length } = this.entries;
    for (const { bytes, signature } of entries) {
      const sealed = openEntry(crypto, bytes, signature);
      const end = endOf(this);
      if (sealed === undefined) return { why: 'an entry does not decode' };
      const { entry } = sealed;
      if (entry.index !== end.index + 1) continue;
      if (!bytesEqual(entry.previous, end.digest) || entry.term < end.term)
        return { why: `entry ${entry.index} does not continue the chain` };
      if ((entry.kind === 'genesis') !== (entry.index === 1)) return { why: 'a log begins with its genesis' };
      if (!verifyEntry(crypto, this.#keys.keyInWhole(entry), sealed))
        return { why: `entry ${entry.index} is not signed by an authorised voter` };
      this.#keys.took(entry);
      this.entries.push(sealed);
      this.#bytes += bytes.length + signature.length;
    }
    return this.entries.length === length ? 'stale' : undefined;
  }

  #takePiece(part: Extract<Fetched, { kind: 'snapshot' }>): Copied | undefined {
    const offset = this.wants.kind === 'fetch-snapshot' && this.wants.index === part.index ? this.wants.offset : 0;
    if (part.index <= endOf(this).index || part.offset !== offset || part.piece.length === 0) return 'stale';
    this.#bytes += part.piece.length;
    const taken = this.#transfer.take(part);
    if (!(taken instanceof Uint8Array)) {
      this.wants = { kind: 'fetch-snapshot', ...taken };
      return 'more';
    }
    const judged = judgeSnapshot(
      {
        ...this.#options,
        proofEntriesMax: RAFT_LIMITS.proofEntriesMax,
        lineage: (content) => this.#lineageOf(content),
      },
      taken,
    );
    if (typeof judged === 'string') return { why: `its snapshot: ${judged}` };
    this.snapshot = { stored: judged.stored, kept: keptIn(this.#options.crypto, judged.stored) };
    this.entries = [...judged.stored.proof];
    this.#keys = judged.keys;
    return undefined;
  }

  #lineageOf(content: SnapshotContent): LogKeyPort | string {
    const { crypto, founded, keys, understands } = this.#options;
    if (!understands(content)) return 'this version does not understand its state';
    const lineage = lineageOf({ crypto, founded, keys: keys(), own: [] }, content);
    return typeof lineage === 'string' ? lineage : lineage.keys;
  }
}
