/** Decides when this node fetches entries itself instead of waiting for a leader. */
import type { Instant } from '#core/time/time.ts';
import type { LogReplica } from './log-replica.ts';

/** After this many maximum election timeouts without a leader, a server checks whether it is still in the configuration. */
const FORSAKEN_ELECTIONS = 3;

export function maybeFetch(replica: LogReplica, peer: string, now: Instant): void {
  const known = replica.linked.get(peer);
  const from = replica.front.index + replica.pending.length + 1;
  if (known === undefined || isReplicatedTo(replica, now) || replica.out.faults.length > 0) return;
  if (known.fetchedFrom === from && replica.snapshotSource.hasOfferOf(peer)) return;
  if (known.ask(from, now.mono)) replica.out.send.push({ to: peer, message: { kind: 'fetch', from } });
}

/** The download continues at its offset with the member that responds first. */
export function changeSnapshotSource(replica: LogReplica, now: Instant): void {
  for (const peer of replica.snapshotSource.release()) {
    const known = replica.linked.get(peer);
    if (known !== undefined) known.fetchedAt = Number.NEGATIVE_INFINITY;
    maybeFetch(replica, peer, now);
  }
}

/** Whether this node gets entries only through Raft. A sole voter also fetches entries that it signed and has lost. */
export function isReplicatedTo(replica: LogReplica, now: Instant): boolean {
  return replica.machine !== null && !replica.isOnlyVoter && !isLeaderSilent(replica, now);
}

/**
 * A server that has not heard a leader for long may have been removed while unreachable. It then fetches like an observer. A voter accepts from that only its
 * own removal; other entries must come from a leader.
 */
export function isLeaderSilent(replica: LogReplica, { mono }: Instant): boolean {
  if (replica.machine === null || replica.isOnlyVoter) return false;
  const heardAt = Math.max(replica.servesSince, replica.machine.view.heardAt);
  const isForsaken = mono - heardAt >= FORSAKEN_ELECTIONS * replica.options.timing.electionMsMax;
  if (!isForsaken) replica.forgetPending();
  return isForsaken;
}
