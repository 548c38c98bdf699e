/** Decides when this node fetches entries itself instead of waiting for a leader. */
import type { Instant } from '#core/time/time.ts';
import type { LogReplica } from './log-replica.ts';

/** After this many maximum election timeouts without a leader, a server checks whether it is still in the configuration. */
const LEADER_SILENCE_ELECTIONS = 3;

export function maybeFetch(replica: LogReplica, peer: string, now: Instant): void {
  const known = replica.linked.get(peer);
  const from = replica.front.index + replica.pending.length + 1;
  if (known === undefined || isReplicatedTo(replica, now) || replica.out.faults.length > 0) return;
  if (known.fetchedFrom === from && replica.snapshotSource.hasOfferOf(peer)) return;
  if (known.ask(from, now.mono)) replica.out.send.push({ to: peer, message: { kind: 'fetch', from } });
}

/**
 * Gives up the current source of a snapshot download and asks the other members. The download resumes at its offset
 * with the member that responds first.
 */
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
 * Whether this server has not heard from a leader for several election timeouts. It may then have been removed while
 * unreachable, so it fetches entries like an observer. A voter accepts fetched entries only if they remove it; other
 * entries must come from a leader. If a leader has been heard, this call drops the fetched pending entries.
 */
export function isLeaderSilent(replica: LogReplica, { mono }: Instant): boolean {
  if (replica.machine === null || replica.isOnlyVoter) return false;
  const heardAt = Math.max(replica.servesSince, replica.machine.view.heardAt);
  const hasTimedOut = mono - heardAt >= LEADER_SILENCE_ELECTIONS * replica.options.timing.electionMsMax;
  if (!hasTimedOut) replica.forgetPending();
  return hasTimedOut;
}
