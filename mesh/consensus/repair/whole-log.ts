/** Builds the journal for a log that replaces the local one entirely (C-54, C-56). */
import { packEntry } from '../entry-codec.ts';
import { packHardState, packSnapshotPieces, type StoredLog } from '../node/stored-log.ts';
import type { HardState } from '../raft/inputs.ts';
import { NO_BASE } from '../raft/raft-log.ts';
import type { LogBase } from '../log.ts';

/** Verified from the genesis on. */
export type WholeLog = Pick<StoredLog, 'snapshot' | 'entries'>;

/** Its last entry. */
export function endOf({ snapshot, entries }: WholeLog): LogBase {
  const last = entries.at(-1);
  return last === undefined
    ? (snapshot?.stored.base ?? NO_BASE)
    : { index: last.entry.index, term: last.entry.term, digest: last.digest };
}

/** Marks the whole log committed. Term and vote are preserved, so that the server cannot vote twice in a term. */
export function hardStateFor(log: WholeLog, before: HardState | null, damagedSince: number | null): HardState {
  const end = endOf(log);
  const term = Math.max(end.term, before?.term ?? 0);
  return { term, vote: before?.term === term ? before.vote : null, commit: end.index, damagedSince };
}

/** The records of `ledger.journal`. */
export function recordsOf({ snapshot, entries }: WholeLog, hard: HardState): readonly Uint8Array[] {
  return [
    ...(snapshot === null ? [] : packSnapshotPieces(snapshot.stored)),
    ...entries.map((sealed) => packEntry(sealed)),
    packHardState(hard),
  ];
}
