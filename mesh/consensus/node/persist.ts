/** Turns the Raft machine's writes into journal records. */
import { bytesEqual } from '#core/bytes/bytes.ts';
import { NEVER } from '#core/time/time.ts';
import { serversOf } from '../config/configuration.ts';
import { type SealedEntry, STORE_ENTRY } from '../log.ts';
import type { HardState, Write } from '../raft/inputs.ts';
import type { StoredSnapshot } from '../snapshot/snapshot.ts';
import type { LogReplica } from './log-replica.ts';
import { beginFromSnapshot, keepSnapshot } from './snapshots.ts';

/**
 * Queues a write of the Raft machine that must be durable before the step's other effects. The hard state goes first,
 * with a commit index no later than the preceding entries, so that every prefix of the journal is valid.
 */
export function writeNow(
  replica: LogReplica,
  { truncateFrom, append, hard, snapshot }: Write,
  isInstalled: boolean,
): void {
  const journal = replica.journal;
  // A sole voter needs no hard state unless it has voted for another server.
  const hasPromised = hard !== null && hard.vote !== null && hard.vote !== replica.options.self.text;
  const keeps =
    hasPromised || journal.hard !== null || !replica.isOnlyVoter || replica.machine?.view.config.voters.length !== 1;
  if (snapshot !== null && isInstalled) return install(replica, snapshot, append, keeps ? hard : null);
  if (truncateFrom !== null) replica.out.discarded.push(...journal.cut(truncateFrom));
  if (hard !== null && keeps) {
    journal.setHard(hard);
    journal.writeHard();
  }
  journal.append(append);
  if (snapshot !== null) keepSnapshot(replica, snapshot);
  else if (truncateFrom !== null) journal.rewrite();
}

/**
 * Queues a write for a background sync if it only appends store entries, and returns whether it did. The Raft machine
 * holds back whatever depends on the write until {@link persisted}.
 */
export function writeInBackground(replica: LogReplica, { id, truncateFrom, append, hard, snapshot }: Write): boolean {
  if (replica.options.groupCommit !== true || truncateFrom !== null || snapshot !== null) return false;
  if (append.length === 0 || !append.every(({ entry }) => entry.kind === STORE_ENTRY)) return false;
  // A sole voter's signature commits an entry, so no learner may see one that a power cut could still take back.
  if (replica.isOnlyVoter && (serversOf(replica.appended).length > 1 || serversOf(replica.config).length > 1))
    return false;
  const stored = replica.journal.hard;
  const isSameVote =
    stored === null
      ? replica.isOnlyVoter
      : hard?.term === stored.term && hard.vote === stored.vote && hard.damagedSince === stored.damagedSince;
  if (!isSameVote) return false;
  const ticket = { id };
  replica.tickets.add(ticket);
  replica.journal.appendInBackground(append, stored === null ? null : hard, ticket);
  return true;
}

/**
 * Writes the commit index to the journal. It normally reaches the disk only with the next entry, so a restart without a
 * quorum would hide the last write from local reads.
 */
export function recordCommit(replica: LogReplica): void {
  const { hard } = replica.journal;
  replica.storeCommitAt = NEVER;
  replica.told = '';
  if (hard === null || hard.commit >= replica.commitIndex || replica.fullness === 'full') return;
  replica.journal.setHard({ ...hard, commit: replica.commitIndex });
  replica.journal.writeHard();
}

/** Replaces the log with a snapshot from the leader. */
function install(
  replica: LogReplica,
  snapshot: StoredSnapshot,
  append: readonly SealedEntry[],
  hard: HardState | null,
): void {
  const journal = replica.journal;
  replica.out.discarded.push(...journal.behind(replica.log.lastIndex));
  beginFromSnapshot(replica, snapshot);
  journal.begin(snapshot, append);
  if (hard !== null) journal.setHard(hard);
  journal.rewrite();
}

/** Writes observed committed entries. Conflicting entries in the journal were never committed, and are replaced. */
export function writeObserved(replica: LogReplica, entries: readonly SealedEntry[], isAnew: boolean): void {
  const journal = replica.journal;
  const { hard } = journal;
  const fresh = entries.filter(({ entry }) => entry.index > journal.lastIndex);
  const isSame = journal
    .behind(replica.commitIndex - entries.length)
    .every(({ digest, entry }) => bytesEqual(digest, replica.log.digestAt(entry.index) ?? digest));
  const isOnlyStore = !isAnew && isSame && fresh.length > 0 && fresh.every(({ entry }) => entry.kind === STORE_ENTRY);
  if (isOnlyStore && replica.options.groupCommit === true && !replica.isServer(replica.options.self.text)) {
    // The voters have these entries on disk, so nothing here waits for the sync.
    journal.appendInBackground(fresh, hard === null ? null : { ...hard, commit: replica.commitIndex }, { id: 0 });
    return;
  }
  if (isAnew || !isSame) {
    if (!isAnew) replica.out.discarded.push(...journal.behind(replica.commitIndex - entries.length));
    const snapshot = replica.log.snapshot?.stored ?? null;
    journal.begin(snapshot, replica.log.behind(snapshot?.base.index ?? 0));
  } else journal.append(fresh);
  if (hard !== null) journal.setHard({ ...hard, commit: replica.commitIndex });
  if (isAnew || !isSame) return journal.rewrite();
  journal.writeHard();
}
