/** What `status` and watchers see of alerts. */
import { SETUP_PAGE } from '#agent/platform/health/common-remedies.ts';
import { acceptance, acceptedRisks } from '#agent/features/cluster/status/public/risks.ts';
import { type Remedy, remedy } from '#agent/platform/health/remedy.ts';
import { fact } from '#agent/platform/health/obligation.ts';
import type { Platform, Problem } from '#agent/platform/feature.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { advise, pageRemedy } from '#core/errors/advice.ts';
import { SECOND } from '#core/time/time.ts';
import { BLACKOUT_RULE } from './blackout.ts';
import type { AlertView } from './contract.ts';
import { receiverKey, receiverName } from './engine.ts';
import type { Alert, AlertSettings } from './records.ts';

const RECEIVERS = pageRemedy('alerts apply --help', SETUP_PAGE);

/** The rules whose alerts `status` does not list, because it already reports their conditions as problems. */
const COVERED_RULES = new Set(['node-down', 'quorum-at-risk', 'quorum-lost', 'heat', 'under-voltage']);

const acknowledgement = (alert: string): Remedy =>
  remedy('dismisses', `alerts acknowledge ${alert}`, ['alerts.acknowledge', { alert }], { role: 'user' });

/** Whether this node reads the settings without their receivers, as a remote device does. */
export function hidesReceivers({ node }: Platform): boolean {
  return node.store.withoutSiteKey('alerts/trusted/settings/').length > 0;
}

export function missingReceiver(platform: Platform, { receivers }: AlertSettings): readonly Problem[] {
  const code = 'ALERT_RECEIVER_MISSING';
  if (receivers.length > 0 || acceptedRisks(platform, code).length > 0) return [];
  if (platform.node.ownStatus().state !== 'member' || hidesReceivers(platform)) return [];
  const advice = advise`To add one, see ${RECEIVERS}. To do without one, run ${acceptance(code)}.`;
  const text = 'no alert receiver is set, so nobody hears of a failure';
  return [{ code, severity: 'notice', scope: 'mesh', text, risks: ['mesh'], ...advice }];
}

export function pendingOf(
  { pending }: Alert,
  { receivers }: AlertSettings,
): readonly { receiver: string; error: string | null }[] {
  return receivers.flatMap((receiver) => {
    const error = pending[receiverKey(receiver)];
    return error === undefined ? [] : [{ receiver: receiverName(receiver, { receivers }), error }];
  });
}

export function problemsOf(
  alerts: readonly Alert[],
  settings: AlertSettings,
  view: (alert: Alert) => AlertView,
): readonly Problem[] {
  const firing = alerts.filter(
    (alert) =>
      alert.state === 'firing' &&
      alert.acknowledgedBy === null &&
      alert.problem === undefined &&
      !COVERED_RULES.has(alert.rule) &&
      !view(alert).silenced,
  );
  const blackout = alerts.find(({ rule }) => rule === BLACKOUT_RULE);
  const failures = alerts.flatMap((alert) => pendingOf(alert, settings)).filter(({ error }) => error !== null);
  return [
    ...firing.map(({ rule, severity, summary, nodes }) => ({
      code: 'ALERT_FIRING',
      scope: 'mesh' as const,
      severity,
      text: summary,
      dependsOn: rule === 'failed-service' ? needsOfServices(nodes) : undefined,
      ...advise`Remove the cause, or run ${acknowledgement(rule)}.`,
    })),
    ...(blackout?.acknowledgedBy === null ? [blackoutProblem(blackout)] : []),
    ...[...Map.groupBy(failures, ({ receiver }) => receiver)].map(([receiver, [first, ...others]]): Problem => ({
      code: 'ALERT_UNDELIVERED',
      scope: 'mesh',
      severity: 'warning',
      text: `${others.length === 0 ? 'an alert was' : `${String(others.length + 1)} alerts were`} not delivered to ${receiver}: ${first?.error ?? ''}`,
      ...advise`Delivery is retried for a day. Check the receiver. To change it, see ${RECEIVERS}.`,
    })),
  ];
}

function needsOfServices(nodes: Alert['nodes']): readonly string[] {
  return nodes.flatMap(({ subjects = [] }) => subjects.map((name) => fact('serving', name)));
}

function blackoutProblem({ summary }: Alert): Problem {
  return {
    code: 'MESH_BLACKOUT',
    scope: 'mesh',
    severity: 'notice',
    text: summary,
    ...advise`To clear this, run ${acknowledgement(BLACKOUT_RULE)}.`,
  };
}

/** Yields the firing alerts, then each alert that changes, oldest first. */
export async function* watchChanges(
  list: () => Promise<readonly AlertView[]>,
  signal: AbortSignal,
): AsyncGenerator<AlertView> {
  let seen = new Map((await list()).filter(({ state }) => state !== 'firing').map((alert) => [alert.id, alert]));
  while (!signal.aborted) {
    const latest = new Map((await list()).toReversed().map((alert) => [alert.id, alert]));
    for (const [id, alert] of latest) if (JSON.stringify(seen.get(id)) !== JSON.stringify(alert)) yield alert;
    // Alerts raised without a quorum can be dropped when it returns.
    for (const [id, alert] of seen)
      if (alert.state === 'firing' && !latest.has(id))
        yield { ...alert, state: 'resolved', sequence: alert.sequence + 1, endedAt: systemClock.wall() };
    seen = latest;
    await systemClock.sleep(SECOND, { signal }).catch(() => undefined); // aborted
  }
}
