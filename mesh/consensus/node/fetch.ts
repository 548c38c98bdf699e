/** Decides when this node fetches entries itself instead of waiting for a leader. */
import type { Instant } from '#core/time/time.ts';
import type { LogReplica } from './log-replica.ts';

/** A server without a leader for so many of the longest election timeouts asks whether it still is one. */
const FORSAKEN_ELECTIONS = 3;

export function maybeFetch(replica: LogReplica, peer: string, now: Instant): void {
  const known = replica.linked.get(peer);
  const from = replica.front.index + replica.pending.length + 1;
  if (known === undefined || isReplicatedTo(replica, now) || replica.out.faults.length > 0) return;
  if (known.ask(from, now.mono)) replica.out.send.push({ to: peer, message: { kind: 'fetch', from } });
}

/** Whether the log comes from the machine alone. The only voter also takes back what it has signed and does not remember. */
export function isReplicatedTo(replica: LogReplica, now: Instant): boolean {
  return replica.machine !== null && !replica.isOnlyVoter && !isLeaderSilent(replica, now);
}

/**
 * A server to which no leader has spoken for long may have lost its place while it could not be told. It asks everybody, as
 * an observer does, and believes what an observer would; a voter only that it is none: the rest comes from a leader.
 */
export function isLeaderSilent(replica: LogReplica, { mono }: Instant): boolean {
  if (replica.machine === null || replica.isOnlyVoter) return false;
  const heardAt = Math.max(replica.servesSince, replica.machine.view.heardAt);
  const isForsaken = mono - heardAt >= FORSAKEN_ELECTIONS * replica.options.timing.electionMsMax;
  if (!isForsaken) replica.forgetPending();
  return isForsaken;
}
