/** One scheduling step for one service. Pure. */

export interface PlannedReplica {
  readonly node: string;
  readonly version: string;
}

/**
 * How suitable a replica's node is. `away`: unreachable, but expected back. `lost`: dead or cut off.
 * `unfit`: reachable, but draining or no longer matching. `forbidden`: it may not run the service.
 */
export type Standing = 'fit' | 'away' | 'lost' | 'unfit' | 'forbidden';

export interface ObservedReplica extends PlannedReplica {
  readonly standing: Standing;
  /** Undefined if its node has not reported. */
  readonly isHealthy: boolean | undefined;
}

interface Situation {
  readonly count: number;
  readonly version: string;
  readonly replicas: readonly ObservedReplica[];
  /** Suitable nodes without a replica, the best first. */
  readonly free: readonly string[];
}

const KEEP_ORDER: readonly Standing[] = ['fit', 'unfit', 'away', 'lost'];

/** Replaces lost replicas at once. Stops at most one healthy replica, and only while all updated ones are healthy. */
export function plan({ count, version, replicas, free }: Situation): readonly PlannedReplica[] {
  const spare = [...free];
  const moved = (replica: ObservedReplica): ObservedReplica => {
    const node = spare.shift();
    return node === undefined ? replica : { node, version: replica.version, standing: 'fit', isHealthy: undefined };
  };
  const rank = ({ standing, isHealthy }: ObservedReplica): number => 2 * KEEP_ORDER.indexOf(standing) + (isHealthy === true ? 0 : 1);
  // Without a replacement, a lost replica stays assigned: it may still run, and resumes when its node is back.
  const next = replicas
    .filter(({ standing }) => standing !== 'forbidden')
    .sort((a, b) => rank(a) - rank(b))
    .slice(0, count)
    .map((replica) => (replica.standing === 'lost' ? moved(replica) : replica));
  for (const node of spare.splice(0, count - next.length)) next.push({ node, version, standing: 'fit', isHealthy: undefined });

  const live = next.filter(({ standing }) => standing !== 'lost');
  const due = live.filter((replica) => (replica.standing === 'fit' ? replica.version !== version : replica.standing === 'unfit' && spare.length > 0));
  const isSteady = live.every((replica) => replica.isHealthy === true || (replica.standing === 'unfit' && replica.version !== version));
  const chosen = due.find(({ isHealthy }) => isHealthy === false) ?? (isSteady ? due[0] : undefined);
  return next
    .map((replica) =>
      replica === chosen ? { node: (replica.standing === 'unfit' ? moved(replica) : replica).node, version } : { node: replica.node, version: replica.version },
    )
    .sort((a, b) => (a.node < b.node ? -1 : 1));
}
