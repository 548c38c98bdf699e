/** What Sentinel adds to this node's health. Status lists restricted peers by itself, as suspended. */
import { advise, inTerminal } from '#core/errors/advice.ts';
import { type Remedy, remedy } from '#agent/platform/health/remedy.ts';
import type { Problem } from '#agent/platform/health/health.ts';
import { RESTRICTED_BY_MAJORITY } from '#agent/platform/workloads/eligibility.ts';
import type { Observer } from './observer.ts';
import { sharedNotices } from './summaries.ts';
import { describeFinding, describeNext, describeNotice, describeState } from './wording.ts';

const explain = (node: string): Remedy => remedy('reads', `sentinel explain ${node}`, ['sentinel.explain', { node }]);
const release = (node: string): Remedy =>
  remedy('repairs', `sentinel release ${node}`, ['sentinel.release', { node }], { role: 'admin-key' });

export function problemsOf(observer: Observer): readonly Problem[] {
  const { mesh, peers } = observer;
  if (mesh === null) return [];
  const alerts = peers
    .filter(({ stage }) => stage === 'alert')
    .map((peer): Problem => ({
      code: peer.withheld === null ? 'SENTINEL_ALERT' : 'SENTINEL_WITHHELD',
      severity: 'warning',
      subject: peer.sample.name,
      text: `${describeState(peer)}; ${describeNext(peer, observer)}`,
      ...inTerminal(`Run \`robonet sentinel explain ${peer.sample.name}\`.`),
    }));
  const notices = sharedNotices(peers, mesh.self).map(({ target, observers, ...notice }): Problem => ({
    code: 'SENTINEL_NOTICE',
    severity: notice.cause === 'harm' ? 'warning' : 'notice',
    scope: 'mesh',
    subject: `${target} ${notice.cause === 'harm' ? 'harm' : notice.kind}`,
    text: describeNotice(target, notice, observers),
    ...advise`If that was not you, run ${explain(target)}. ${notice.cause === 'harm' ? advise`${release(target)} ends this warning.` : 'This notice ends within a day.'}`,
  }));
  return [...alerts, ...notices, ...ownRestriction(observer, mesh.self)];
}

function ownRestriction(
  { peers }: Observer,
  self: { readonly aid: string; readonly name: string },
): readonly Problem[] {
  const verdicts = peers.flatMap(({ summary, sample }) =>
    (summary?.restricted ?? [])
      .filter(({ target }) => target === self.aid)
      .map((verdict) => ({ ...verdict, by: sample.name })),
  );
  if (verdicts.length === 0) return [];
  const state = verdicts.some(({ stage }) => stage === 'disconnect') ? 'disconnected' : 'quarantined';
  const finding = verdicts.find((verdict) => verdict.finding !== null)?.finding;
  const by = verdicts.map((verdict) => verdict.by).sort();
  return [
    {
      code: 'SENTINEL_RESTRICTED',
      severity: 'critical',
      ...(2 * new Set(by).size > peers.length && { subject: RESTRICTED_BY_MAJORITY }),
      text: `Sentinel on ${by.join(', ')} has ${state} ${self.name}${finding == null ? '' : `: ${describeFinding(finding)}`}`,
      ...advise`On another node, read ${explain(self.name)}, then run ${release(self.name)}.`,
    },
  ];
}
