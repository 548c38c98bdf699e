/** Installs and keeps snapshots (C-49). */
import { isSnapshotPoint, type SealedEntry } from '../log.ts';
import { ENTRY_KINDS } from '../raft/config-history.ts';
import { RAFT_LIMITS } from '../raft/limits.ts';
import type { SnapshotContent, StoredSnapshot } from '../snapshot/snapshot.ts';
import { keptIn } from './committed-log.ts';
import { hasRepairs, lineageOf, OTHER_HISTORY } from './lineage.ts';
import type { LogReplica } from './log-replica.ts';
import type { LogKeyPort } from './other-history.ts';

/**
 * The reason given for a snapshot whose state format this release cannot read. It does not count as misbehaviour of the
 * peer.
 */
export const UNKNOWN_STATE = 'this version does not understand its state';

/** Resets the committed log and the application state to a peer's snapshot. */
export function beginFromSnapshot(replica: LogReplica, snapshot: StoredSnapshot): void {
  replica.log.begin({ stored: snapshot, kept: keptIn(replica.options.crypto, snapshot) });
  replica.taker.forget();
  const { state } = replica.log;
  if (state !== null) replica.out.restored.push(state);
}

/** Compacts the log to a local snapshot. */
export function keepSnapshot(replica: LogReplica, snapshot: StoredSnapshot): void {
  replica.log.keep({ stored: snapshot, kept: keptIn(replica.options.crypto, snapshot) }, replica.limits.keptEntriesMax);
  replica.journal.keep(snapshot);
}

/** On an observer, keeps the snapshot once the state is captured and its digest is committed. */
export function maybeKeepSnapshot(replica: LogReplica): void {
  const settled = replica.taker.settle();
  if (settled === null) return;
  const { base, bytes, digest } = settled.candidate;
  if (settled.kind === 'other') return void replica.out.events.push({ kind: 'state-diverged', index: base.index });
  const proof = replica.log.behind(base.index).filter(({ entry }) => entry.index <= settled.by.entry.index);
  if (proof.length > RAFT_LIMITS.proofEntriesMax) return;
  keepSnapshot(replica, { base, bytes, digest, proof });
  replica.out.events.push({ kind: 'snapshot-taken', index: base.index });
}

export function checkLineage(replica: LogReplica, content: SnapshotContent): LogKeyPort | string {
  const { crypto, founded, keys, understands } = replica.options;
  if (!understands(content)) return UNKNOWN_STATE;
  const lineage = lineageOf({ crypto, founded, keys: keys(), own: replica.log.entries }, content);
  if (typeof lineage === 'string') return lineage;
  return hasRepairs(lineage.kept, replica.repairs) ? lineage.keys : OTHER_HISTORY;
}

export function commitObserved(replica: LogReplica, sealed: SealedEntry): void {
  const { index, kind } = sealed.entry;
  const again = replica.log.commit(sealed);
  const capture = isSnapshotPoint(sealed.entry, replica.limits.captureEntries) && replica.fullness === 'ample';
  if (capture) replica.taker.ask(index, replica.log.configAt(index), replica.log.proposals);
  replica.out.committed.push({ sealed, again, capture });
  if (kind === ENTRY_KINDS.digest) replica.taker.named(sealed);
}
