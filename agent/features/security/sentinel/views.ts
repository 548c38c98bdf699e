/** What the API shows of an observer. */
import { hex } from '#core/bytes/bytes.ts';
import type { PeerView, SentinelStatus } from './contract.ts';
import { usualMessagesMax } from './detector.ts';
import { SENTINEL_LIMITS as LIMITS } from './limits.ts';
import type { Observer } from './observer.ts';
import type { PeerState } from './peer-state.ts';
import { electorateOf } from './safeguards.ts';
import { sharedNotices } from './summaries.ts';
import { describeDoubt, describeNext, describeNotice, findingOf, undoCommand } from './wording.ts';

export function statusView(observer: Observer): SentinelStatus {
  const { mode, doubt, peers } = observer;
  return {
    mode,
    doubt: doubt && describeDoubt(doubt),
    peers: peers.map((peer) => peerView(observer, peer)).sort((a, b) => a.name.localeCompare(b.name)),
  };
}

export function peerView(observer: Observer, peer: PeerState): PeerView {
  const { mesh, doubt } = observer;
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
    signed: { body: hex(signed.body), signature: hex(signed.sig) },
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
    next: describeNext(peer, doubt),
    undo: stage === 'normal' ? null : undoCommand(peer),
    history,
    notices: (mesh === null ? [] : sharedNotices(observer.peers, mesh.self))
      .filter(({ target }) => target === sample.name)
      .map((notice) => describeNotice(sample.name, notice, notice.observers)),
    activity: record.activity.hours.map((entry) => ({ ...entry, on: [mesh?.self.name ?? ''] })),
  };
}
