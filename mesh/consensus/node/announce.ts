/** Notifies connected members of committed entries. */
import { STORE_ENTRY } from '../log.ts';
import { ENTRY_KINDS } from '../raft/config-history.ts';
import type { LogReplica } from './log-replica.ts';

/** The bytes of entries that fit into the smallest frame that a member accepts. */
const LINK_BYTES_MIN = 3_000;
/** The space reserved in a message for the fields other than its entries. */
const MESSAGE_HEAD_BYTES = 256;

/** Announces a change of commit index, term or leader to observers. The leader includes the entries. */
export function announceCommit(replica: LogReplica): void {
  const mark = `${replica.commitIndex} ${replica.term} ${replica.leader ?? ''}`;
  if (mark === replica.told || replica.machine === null) return;
  replica.told = mark;
  const fresh = replica.out.committed.map(({ sealed }) => sealed);
  const isChange = fresh.some(({ entry }) => entry.kind === ENTRY_KINDS.config);
  const first = replica.decides ? fresh[0]?.entry.index : undefined;
  // Servers learn of store commits from the leader; a notice for each would double their traffic.
  const isRoutine = fresh.length > 0 && fresh.every(({ entry }) => entry.kind === STORE_ENTRY);
  for (const peer of replica.linked.keys()) {
    // A member that has just become a server still acts as an observer, and learns of the change from this notice.
    const observes = !replica.isServer(peer) || isChange;
    if (isRoutine && !observes) continue;
    // As much as fits into one frame; the peer fetches the rest.
    const entries = observes && first !== undefined ? replica.entriesFrom(first, linkBytes(replica, peer)) : null;
    if (entries !== null)
      replica.out.send.push({
        to: peer,
        message: { kind: 'append', entries, term: replica.term, commit: replica.commitIndex },
      });
    // A sole voter's signature is enough, but the change that made it the sole voter needs the former quorum.
    if (!replica.isOnlyVoter || isChange) replica.out.send.push({ to: peer, message: replica.notice });
  }
}

/**
 * Forwards this node's commit notice to its peers if every voter may be cloned. Each copy of a cloned sole voter
 * reaches only some members, so the members must compare what they have (C-68).
 */
export function passOn(replica: LogReplica): void {
  const { isDoubtful } = replica.options;
  if (!replica.config.voters.every(isDoubtful)) return;
  for (const peer of replica.linked.keys())
    if (!isDoubtful(peer)) replica.out.send.push({ to: peer, message: replica.notice });
}

export function linkBytes(replica: LogReplica, peer: string): number {
  return Math.max(LINK_BYTES_MIN, (replica.options.messageBytesMax?.(peer) ?? 0) - MESSAGE_HEAD_BYTES);
}
