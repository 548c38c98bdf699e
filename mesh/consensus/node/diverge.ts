/** Acts on a peer's conflicting history (C-40). */
import type { Instant } from '#core/time/time.ts';
import { maybeFetch } from './fetch.ts';
import type { HistoryStep } from './history-watch.ts';
import type { Fork } from './log-effects.ts';
import type { LogReplica } from './log-replica.ts';
import { maybeServe } from './serve.ts';
import { commitObserved, maybeKeepSnapshot } from './snapshots.ts';

export function followHistoryStep(replica: LogReplica, step: HistoryStep | undefined, now: Instant): void {
  switch (step?.kind) {
    case undefined:
      return;
    case 'ask': {
      const peer = replica.linked.get(step.peer);
      if (peer === undefined) return;
      peer.fetchedFrom = step.from;
      return void replica.out.send.push({ to: step.peer, message: { kind: 'fetch', from: step.from } });
    }
    case 'fault':
      return replica.fault(step.fault);
    case 'follow':
      return maybeFetch(replica, step.peer, now);
    case 'tell':
      return void replica.out.send.push({ to: step.peer, message: replica.notice });
    case 'forked':
      return void replica.out.forks.push(step.fork);
    case 'covered':
      return void replica.out.events.push({ kind: 'history-covered', from: step.peer });
    case 'replace':
      return replaceHistory(replica, step.fork, now);
  }
}

/** Replaces the local history from the point of divergence with the peer's. */
function replaceHistory(replica: LogReplica, { common, theirs }: Fork, now: Instant): void {
  const { hard } = replica.journal;
  const dropped = replica.log.cut(common);
  replica.machine = null;
  replica.histories.settled();
  replica.forgetPending();
  replica.taker.forget();
  for (const sealed of theirs) commitObserved(replica, sealed);
  const snapshot = replica.log.snapshot?.stored ?? null;
  replica.journal.begin(snapshot, replica.log.behind(snapshot?.base.index ?? 0));
  // Keep the term and vote.
  if (hard !== null) replica.journal.setHard({ ...hard, commit: replica.commitIndex });
  replica.journal.rewrite();
  maybeKeepSnapshot(replica);
  replica.out.replaced.push({ common, dropped });
  for (const peer of replica.linked.keys()) replica.out.send.push({ to: peer, message: replica.notice });
  if (!replica.isOnlyVoter) maybeServe(replica, now);
}
