/** What the API shows of an observer. */
import { hex } from '#core/bytes/bytes.ts';
import type { PeerView, SentinelStatus } from './contract.ts';
import { usualMessagesMax } from './detector.ts';
import type { Drill } from './drill.ts';
import { SENTINEL_LIMITS as LIMITS } from './limits.ts';
import type { Observer } from './observer.ts';
import type { PeerState } from './peer-state.ts';
import { electorateOf } from './safeguards.ts';
import { sharedNotices } from './summaries.ts';
import { describeDoubt, describeNext, describeNotice, findingOf, undoCommand } from './wording.ts';

export function statusView(observer: Observer, drill?: Drill): SentinelStatus {
  const { mode, doubt, peers } = observer;
  return {
    mode,
    doubt: doubt && describeDoubt(doubt),
    peers: peers.map((peer) => peerView(observer, peer, drill)).sort((a, b) => a.name.localeCompare(b.name)),
  };
}

/** Returns this node's judgement of a peer. A drill's stage is shown while the peer's own stage is normal. */
export function peerView(observer: Observer, peer: PeerState, drill?: Drill): PeerView {
  const view = judgementOf(observer, peer);
  const drilled = drill?.observer?.peer(peer.sample.aid);
  if (drill?.observer == null || drilled === undefined || drilled.stage === 'normal' || peer.stage !== 'normal')
    return view;
  const { stage, withheld, finding, reports } = judgementOf(drill.observer, drilled);
  return { ...view, stage, withheld, finding, reports, next: 'this is a drill, which ends within about a minute' };
}

function judgementOf(observer: Observer, peer: PeerState): PeerView {
  const { mesh } = observer;
  const { sample, stage, withheld, weight, record } = peer;
  const { baseline, ladder, history } = record;
  const own =
    mesh === null || ladder.stage === 'normal'
      ? []
      : [{ observer: mesh.self.name, stage: ladder.stage, finding: ladder.finding, signed: null }];
  const others = [...peer.testimonies].map(([aid, { report, signed }]) => ({
    observer: observer.peer(aid)?.sample.name ?? aid,
    stage: report.stage,
    finding: report.finding,
    signed: signed && { body: hex(signed.body), signature: hex(signed.sig) },
  }));
  const electorate = mesh && electorateOf(mesh);
  return {
    aid: sample.aid,
    name: sample.name,
    stage,
    withheld,
    finding: findingOf(peer),
    messages: {
      seen: sample.traffic.messages,
      usualMax: usualMessagesMax(baseline),
      learningMinutesLeft: Math.max(0, LIMITS.learningMinutes - baseline.minutes),
    },
    reports: [...own, ...others],
    quorum: {
      needed: electorate?.needed ?? 0,
      observers: electorate?.observers.filter(({ aid }) => aid !== sample.aid).map(({ name }) => name) ?? [],
    },
    weight,
    next: describeNext(peer, observer),
    undo: stage === 'normal' ? null : undoCommand(peer),
    history,
    notices: (mesh === null ? [] : sharedNotices(observer.peers, mesh.self))
      .filter(({ target }) => target === sample.name)
      .map((notice) => describeNotice(sample.name, notice, notice.observers)),
    activity: record.activity.hours.map((entry) => ({ ...entry, on: [mesh?.self.name ?? ''] })),
  };
}
