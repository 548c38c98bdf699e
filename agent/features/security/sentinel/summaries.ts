/** Builds this observer's summary, and evaluates the latest summaries of the other observers. Pure. */
import type { MemberSample } from '#mesh/node/links/peer-monitor.ts';
import { SENTINEL_LIMITS as LIMITS } from './limits.ts';
import type { Notice, Summary } from './model.ts';
import type { PeerState } from './peer-state.ts';

export interface SharedNotice extends Notice {
  /** The name of the node that the notice is about. */
  readonly target: string;
  /** The sorted names of the nodes that observed the activity. */
  readonly observers: readonly string[];
}

export function isEmpty({ notices, refused, restricted }: Summary): boolean {
  return notices.length + refused.length + restricted.length === 0;
}

export function summaryOf(peers: readonly PeerState[]): Summary {
  return {
    notices: peers.flatMap(({ sample, record }) =>
      record.activity.notices.map(({ kind, cause }) => ({ target: sample.aid, kind, cause })),
    ),
    refused: peers.filter(({ profile }) => profile.refusals > LIMITS.refusalsMax).map(({ sample }) => sample.aid),
    restricted: peers
      .filter(({ isRestricted }) => isRestricted)
      .map(({ sample, stage, record }) => ({ target: sample.aid, stage, finding: record.ladder.finding })),
  };
}

/**
 * Ages a peer's summary by one window, and drops it when it expires. A disconnected node receives no new summaries, so
 * a summary lasts longer without a link.
 */
export function ageSummary(peer: PeerState): void {
  peer.summaryWindows += 1;
  if (
    peer.summaryWindows > (peer.sample.linkAgeMs === null ? LIMITS.unlinkedSummaryWindows : 3 * LIMITS.summaryWindows)
  )
    peer.summary = null;
}

/** Whether another linked, unrestricted node also reports that it refuses this peer's requests repeatedly. */
export function isRefusedElsewhere(target: PeerState, peers: readonly PeerState[]): boolean {
  return peers.some(
    (peer) =>
      peer !== target &&
      !peer.isRestricted &&
      peer.sample.linkAgeMs !== null &&
      peer.summary?.refused.includes(target.sample.aid),
  );
}

/** The open notices of all observers, one for each peer, kind and cause. */
export function sharedNotices(peers: readonly PeerState[], self: MemberSample): readonly SharedNotice[] {
  const seen = [
    ...summaryOf(peers).notices.map((notice) => ({ ...notice, observer: self.name })),
    ...peers.flatMap(({ summary, sample, isRestricted }) =>
      (isRestricted ? [] : (summary?.notices ?? [])).map((notice) => ({ ...notice, observer: sample.name })),
    ),
  ];
  return [...Map.groupBy(seen, ({ target, kind, cause }) => `${target} ${kind} ${cause}`).values()].flatMap((group) => {
    const [first] = group;
    const target = [self, ...peers.map(({ sample }) => sample)].find(({ aid }) => aid === first?.target)?.name;
    if (first === undefined || target === undefined) return [];
    return {
      target,
      kind: first.kind,
      cause: first.cause,
      observers: [...new Set(group.map(({ observer }) => observer))].sort(),
    };
  });
}
