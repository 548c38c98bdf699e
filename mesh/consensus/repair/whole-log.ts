/** Builds the journal for a log that replaces the local one entirely (C-54, C-56). */
import { packEntry } from '../entry-codec.ts';
import { packHardState, packSnapshotPieces, type StoredLog } from '../node/stored-log.ts';
import type { HardState } from '../raft/inputs.ts';
import { NO_BASE } from '../raft/raft-log.ts';
import type { LogBase } from '../log.ts';

/** A complete log, as a snapshot and the entries after it, that has been verified from the genesis on. */
export type WholeLog = Pick<StoredLog, 'snapshot' | 'entries'>;

/** Returns the index, term and digest of the log's last entry, or of its snapshot if no entry follows. */
export function endOf({ snapshot, entries }: WholeLog): LogBase {
  const last = entries.at(-1);
  return last === undefined
    ? (snapshot?.stored.base ?? NO_BASE)
    : { index: last.entry.index, term: last.entry.term, digest: last.digest };
}

/**
 * Returns a hard state that marks the whole log as committed. Term and vote are preserved, so that the server cannot
 * vote twice in a term.
 */
export function hardStateFor(log: WholeLog, before: HardState | null, damagedSince: number | null): HardState {
  const end = endOf(log);
  const term = Math.max(end.term, before?.term ?? 0);
  return { term, vote: before?.term === term ? before.vote : null, commit: end.index, damagedSince };
}

/** Encodes a log and its hard state as the records of `ledger.journal`. */
export function recordsOf({ snapshot, entries }: WholeLog, hard: HardState): readonly Uint8Array[] {
  return [
    ...(snapshot === null ? [] : packSnapshotPieces(snapshot.stored)),
    ...entries.map((sealed) => packEntry(sealed)),
    packHardState(hard),
  ];
}
