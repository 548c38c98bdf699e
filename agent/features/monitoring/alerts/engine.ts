/** Decides when alerts fire, repeat and resolve. Pure. */
import { hash } from 'node:crypto';
import type { Plain } from '#agent/platform/health/health.ts';
import { joinPlain } from './plain-text.ts';
import { BLACKOUT_RULE } from './blackout.ts';
import type { AlertView } from './contract.ts';
import { ALERT_LIMITS as LIMITS } from './limits.ts';
import {
  type Alert,
  type AlertSettings,
  type Receiver,
  type Rule,
  severity,
  type Severity,
  type Silence,
} from './records.ts';
import { conditionText, CRITICAL_PROBLEM, expandedRules } from './rules.ts';

const NODES_NAMED = 10;

/** A node on which a rule's condition holds. */
export interface Observation {
  readonly aid: string;
  readonly name: string;
  readonly detail: string;
  readonly plain?: Plain | undefined;
  /**
   * The disks or services that are affected on this node. A subject that the alert does not list yet causes a new
   * notification.
   */
  readonly subjects?: readonly string[];
  readonly forMs: number;
  /** The time that has passed since `forMs`, the condition's duration, was measured. */
  readonly ageMs: number;
  /**
   * Whether another alert reports the cause of this condition. If so, it starts no alert, but an alert that it has
   * already started continues.
   */
  readonly isConsequence?: boolean;
}

export interface Situation {
  readonly now: number;
  readonly settings: AlertSettings;
  readonly silences: readonly Silence[];
  /** The codes of the critical problems. */
  readonly criticalCodes?: readonly string[];
  observe(rule: Rule): readonly Observation[];
  /**
   * Whether the rule's condition is unknown on a node, because it has sent no recent report. Such a node stays in the
   * alerts that name it.
   */
  isUnknown(rule: Rule, aid: string, subjects?: readonly string[]): boolean;
  newId(): string;
}

export const receiverKey = (receiver: Receiver): string => hash('sha256', JSON.stringify(receiver)).slice(0, 8);

/**
 * Returns a receiver's display name: its kind, and its host or program. It omits paths and arguments, which often hold
 * credentials. Receivers that would share a name are numbered in the order of the file.
 */
export function receiverName(receiver: Receiver, { receivers }: Pick<AlertSettings, 'receivers'>): string {
  const plain = (each: Receiver): string =>
    `${each.kind} ${each.kind === 'command' ? (each.command[0] ?? '') : new URL(each.url).host}`;
  const namesakes = receivers.filter((each) => plain(each) === plain(receiver)).map(receiverKey);
  return namesakes.length < 2
    ? plain(receiver)
    : `${plain(receiver)} #${String(namesakes.indexOf(receiverKey(receiver)) + 1)}`;
}

export function isSilenced(
  { rule, nodes, problem }: Pick<Alert, 'rule' | 'nodes' | 'problem'>,
  silences: readonly Silence[],
  now: number,
): boolean {
  const active = silences.filter(
    (silence) =>
      silence.until > now &&
      (silence.rule === null || silence.rule === rule || (problem !== undefined && silence.rule === CRITICAL_PROBLEM)),
  );
  return (
    active.some(({ aid }) => aid === null) ||
    (nodes.length > 0 && nodes.every((node) => active.some(({ aid }) => aid === node.aid)))
  );
}

/**
 * Whether an alert can be acknowledged: it is firing, or is an unacknowledged blackout, which stays in `robonet status`
 * until then.
 */
export const canAcknowledge = ({ state, rule, acknowledgedBy }: Alert): boolean =>
  state === 'firing' || (rule === BLACKOUT_RULE && acknowledgedBy === null);

/**
 * Whether `node` acknowledged the alert at or after `since` without an operator key, and the alert would still be shown
 * otherwise.
 */
export function isAcknowledgedBy(
  alert: Alert,
  { node, since }: { readonly node: string; readonly since: number },
): boolean {
  const { acknowledgedBy, unsigned } = alert;
  if (acknowledgedBy === null || unsigned?.node !== node || unsigned.at < since) return false;
  return canAcknowledge({ ...alert, acknowledgedBy: null });
}

export function viewOf(alert: Alert, silences: readonly Silence[], now: number): AlertView {
  const { id, sequence, rule, state, severity: level, summary, nodes, startedAt, endedAt, acknowledgedBy } = alert;
  const names = nodes.map(({ name }) => name);
  return {
    id,
    sequence,
    rule,
    state,
    severity: level,
    summary,
    ...(alert.plain && { plain: alert.plain }),
    nodes: names,
    startedAt,
    endedAt,
    acknowledgedBy,
    silenced: isSilenced(alert, silences, now),
  };
}

export function newAlert(fields: Pick<Alert, 'id' | 'rule' | 'state' | 'severity' | 'summary' | 'startedAt'>): Alert {
  return {
    ...fields,
    sequence: 0,
    nodes: [],
    endedAt: null,
    acknowledgedBy: null,
    hasNews: false,
    queuedAt: null,
    pending: {},
    wasDelivered: false,
  };
}

/** Gives the alert its next sequence number and queues it for the receivers of its severity. */
export function queued(alert: Alert, receivers: readonly Receiver[], now: number): Alert {
  const rank = (level: Severity): number => severity.options.indexOf(level);
  const keys = receivers.filter((receiver) => rank(receiver.severity) <= rank(alert.severity)).map(receiverKey);
  const pending = Object.fromEntries(keys.map((key) => [key, alert.pending[key] ?? null]));
  return { ...alert, sequence: alert.sequence + 1, hasNews: false, queuedAt: now, pending };
}

/** Returns the alerts that are new or have changed. */
export function evaluate(alerts: readonly Alert[], situation: Situation): readonly Alert[] {
  const firing = alerts.filter(({ state }) => state === 'firing');
  const rules = expandedRules(situation.settings, [
    ...(situation.criticalCodes ?? []),
    ...firing.flatMap(({ problem }) => problem ?? []),
  ]);
  const opened = rules
    .filter(({ name }) => !firing.some(({ rule }) => rule === name))
    .flatMap((rule) => {
      if (joining(rule, situation.observe(rule)).length === 0) return [];
      const alert = newAlert({
        id: situation.newId(),
        rule: rule.name,
        state: 'firing',
        severity: rule.severity,
        summary: '',
        startedAt: situation.now,
      });
      return rule.problem === undefined ? alert : { ...alert, problem: rule.problem };
    });
  return [...firing, ...opened].flatMap((alert) => {
    const rule = rules.find(({ name }) => name === alert.rule);
    const next = rule === undefined ? resolved(alert, situation) : advance(alert, rule, situation);
    return next === alert ? [] : [next];
  });
}

/**
 * Returns the nodes that join a rule's alert now. None joins until one has met the condition for the rule's time plus
 * `groupWaitMs`; then all that have met it for the rule's time join together.
 */
function joining(rule: Rule, candidates: readonly Observation[]): readonly Observation[] {
  const due = candidates.filter(({ forMs, isConsequence }) => forMs >= rule.forMs && isConsequence !== true);
  return due.some(({ forMs, ageMs }) => forMs + ageMs >= rule.forMs + LIMITS.groupWaitMs) ? due : [];
}

function advance(alert: Alert, rule: Rule, situation: Situation): Alert {
  const { now, settings, silences } = situation;
  const observed = new Map(situation.observe(rule).map((observation) => [observation.aid, observation]));
  const kept = alert.nodes.filter(({ aid, subjects }) => observed.has(aid) || situation.isUnknown(rule, aid, subjects));
  const isKnown = ({ aid, subjects = [] }: Observation): boolean =>
    alert.nodes.some(
      (node) => node.aid === aid && subjects.every((subject) => node.subjects?.includes(subject) === true),
    );
  const others = [...observed.values()].filter((observation) => !isKnown(observation));
  const added = joining(rule, others).map(({ aid, name, subjects }) => ({
    aid,
    name,
    ...(subjects && { subjects: [...subjects] }),
  }));
  const nodes = [...kept.filter(({ aid }) => !added.some((node) => node.aid === aid)), ...added].sort((a, b) =>
    a.name.localeCompare(b.name),
  );
  if (nodes.length === 0) return resolved(alert, situation);

  const summary = summaryOf(rule, nodes, observed);
  // Only this rule's summary is kept current. Other summaries hold figures, whose every change would be written to the
  // store.
  const hasOtherServices = rule.name === 'failed-service' && observed.size > 0 && summary !== alert.summary;
  const plain = plainOf(nodes, observed);
  const isOfMembership = rule.problem === undefined && rule.when === undefined;
  const hasOtherEffects = isOfMembership && plain !== undefined && plain.headline !== alert.plain?.headline;
  const hasOtherNodes = added.length > 0 || kept.length < alert.nodes.length;
  let next: Alert = hasOtherServices || hasOtherEffects || hasOtherNodes ? { ...alert, nodes, summary, plain } : alert;
  if (added.length > 0 && (alert.queuedAt === null || !isSilenced({ rule: rule.name, nodes: added }, silences, now)))
    next = { ...next, hasNews: true, acknowledgedBy: null };
  const isRepeatDue =
    next.acknowledgedBy === null && next.queuedAt !== null && Math.abs(now - next.queuedAt) >= settings.repeatMs;
  return (next.hasNews || isRepeatDue) && !isSilenced(next, silences, now)
    ? queued({ ...next, summary, plain, queuedPlain: plain }, settings.receivers, now)
    : next;
}

/**
 * Returns the alert as resolved. If it was ever queued for the receivers, its end is queued too, even during a silence.
 */
function resolved({ queuedPlain, ...alert }: Alert, { now, settings }: Situation): Alert {
  // Subjects that a silence has held back must not count as sent.
  const nodes = alert.hasNews ? alert.nodes.map(({ aid, name }) => ({ aid, name })) : alert.nodes;
  return queued(
    { ...alert, nodes, plain: queuedPlain ?? alert.plain, state: 'resolved', endedAt: now },
    alert.queuedAt === null ? [] : settings.receivers,
    now,
  );
}

function plainOf(nodes: Alert['nodes'], observed: ReadonlyMap<string, Observation>): Plain | undefined {
  return joinPlain(nodes.flatMap(({ aid }) => observed.get(aid)?.plain ?? []));
}

function summaryOf(rule: Rule, nodes: Alert['nodes'], observed: ReadonlyMap<string, Observation>): string {
  const named = nodes.slice(0, NODES_NAMED).map(({ aid, name }) => {
    const detail = observed.get(aid)?.detail ?? '';
    return detail === '' ? name : `${name} (${detail})`;
  });
  const more = nodes.length > NODES_NAMED ? ` and ${String(nodes.length - NODES_NAMED)} more` : '';
  return `${rule.summary ?? conditionText(rule)}: ${named.join(', ')}${more}`;
}
