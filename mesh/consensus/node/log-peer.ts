/** The log's state for one linked member: its commit index, the last fetch sent to it, and the bytes served to it. */
import type { Millis } from '#core/time/time.ts';
import { LOG_LIMITS as LIMITS } from '../limits.ts';
import type { LogMessage } from '../log.ts';
import type { CommittedLog } from './committed-log.ts';
import type { SnapshotTransfer } from './snapshot-transfer.ts';

/** A request for part of the log. */
export type Fetch = Extract<LogMessage, { kind: 'fetch' | 'fetch-snapshot' }>;
/** The response to a {@link Fetch}. */
export type Fetched = Extract<LogMessage, { kind: 'append' | 'snapshot' }>;

interface Source {
  readonly log: CommittedLog;
  readonly snapshotTransfer: SnapshotTransfer;
  readonly term: number;
  readonly bytesMax: number;
}

/** The log's state for one connected member. It is discarded when the link closes. */
export class LogPeer {
  commit: number;
  fetchedAt: Millis = Number.NEGATIVE_INFINITY;
  fetchedFrom = 0;
  #servedBytes = 0;
  /** The index of the newest entry that this peer has fetched. */
  #servedIndex = 0;
  #servedSince: Millis;

  constructor(commit: number, mono: Millis) {
    this.commit = commit;
    this.#servedSince = mono;
  }

  /** Whether to fetch from this peer now. If so, records the attempt. */
  ask(from: number, mono: Millis): boolean {
    if (this.commit < from || (this.fetchedFrom === from && mono - this.fetchedAt < LIMITS.fetchMsMin)) return false;
    this.fetchedAt = mono;
    this.fetchedFrom = from;
    return true;
  }

  /** The response to a fetch; undefined if there is nothing to send or the peer is over its budget. */
  answer(asked: Fetch, source: Source, mono: Millis): Fetched | undefined {
    if (mono - this.#servedSince >= LIMITS.servedMs) {
      this.#servedBytes = 0;
      this.#servedSince = mono;
    }
    // A peer that catches up needs the log once. Repeated fetches are limited, so that they cannot amplify traffic.
    const isNew = asked.kind === 'fetch' && asked.from > Math.max(this.#servedIndex, source.log.baseIndex);
    if (!isNew && this.#servedBytes > 2 * source.log.bytes + LIMITS.servedBytesMin) return undefined;
    const part = partOf(source, asked);
    if (isNew && part?.kind === 'append') this.#servedIndex = asked.from + part.entries.length - 1;
    else if (part !== undefined)
      this.#servedBytes +=
        part.kind === 'snapshot' ? part.piece.length : part.entries.reduce((sum, { bytes }) => sum + bytes.length, 0);
    return part;
  }
}

function partOf({ log, snapshotTransfer, term, bytesMax }: Source, asked: Fetch): Fetched | undefined {
  if (asked.kind === 'fetch-snapshot') return snapshotTransfer.piece(log.snapshot?.stored, asked, bytesMax);
  const entries = log.from(Math.max(1, asked.from), { entriesMax: LIMITS.appendEntriesMax, bytesMax });
  if (entries.length > 0) return { kind: 'append', entries, term, commit: log.lastIndex };
  // Compacted entries are served as the snapshot.
  return asked.from <= log.baseIndex
    ? snapshotTransfer.piece(log.snapshot?.stored, { index: 0, offset: 0 }, bytesMax)
    : undefined;
}
