import type { Plain, Problem } from '#agent/platform/health/health.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import type { ObligationKind } from '#agent/platform/health/obligation.ts';
import type { HealthReport, OBLIGATION_STATES } from './report.ts';

const NAMES_MAX = 3;

/** The outcome of asking a node for its report. `wall` in the report is advanced to the time of the verdict. */
export type Check =
  | { readonly report: HealthReport; readonly ageMs?: number }
  | { readonly failure: 'silent' | 'refused'; readonly detail: string };

/** A problem and the node that it is on; null for the mesh as a whole. */
export interface Located {
  readonly node: NodeView | null;
  readonly problem: Problem;
  /** Set if the problem's text already names the node. */
  readonly isNamed?: true;
  /** The chain of causes: the problem that this one follows from, then that problem's cause, and so on. */
  readonly causes?: readonly Located[];
  readonly plain?: Plain;
  readonly effects?: string | undefined;
}

export interface Unchecked {
  readonly node: string;
  readonly reason: 'offline' | 'asleep' | 'drained' | 'silent' | 'refused' | 'not-asked' | 'other-site';
}

export interface ListedProblem extends Pick<
  Problem,
  | 'code'
  | 'severity'
  | 'text'
  | 'next'
  | 'service'
  | 'summary'
  | 'remedies'
  | 'inTerminal'
  | 'isOutage'
  | 'isUnreachable'
> {
  /** The problem in plain words. For a cause, it also covers the consequences. */
  readonly plain?: Plain | undefined;
  /** What has stopped because of it, as a clause such as "notes is down". The plain headline ends with it. */
  readonly effects?: string | undefined;
  /** For a consequence, the position in the list of its root cause. */
  readonly cause?: number | undefined;
  /** The name of the node that has the problem, or null unless exactly one node has it. */
  readonly node: string | null;
  /** The names of the nodes that have the problem. Empty for a problem of the mesh as a whole. */
  readonly nodes: readonly string[];
}

export interface ListedObligation {
  readonly kind: ObligationKind;
  readonly subject: string;
  readonly service: string | null;
  readonly state: (typeof OBLIGATION_STATES)[number];
}

export interface Verdict {
  /** What must be true of apps and backups, and whether it is confirmed. */
  readonly obligations?: readonly ListedObligation[] | undefined;
  /** The problems of the whole mesh, worst first. */
  readonly problems: readonly ListedProblem[];
  /** Nodes that may have further problems. */
  readonly unchecked: readonly Unchecked[];
}

const REASONS: Readonly<Record<Unchecked['reason'], string>> = {
  offline: 'offline',
  asleep: 'asleep or away',
  drained: 'drained',
  silent: 'no answer',
  refused: 'refused',
  'not-asked': 'not asked yet',
  'other-site': 'a remote device checks only itself',
};

/** Returns a text such as "not checked: laptop (asleep or away)", or null if every node was checked. */
export function uncheckedText(unchecked: readonly Unchecked[]): string | null {
  const groups = [...Map.groupBy(unchecked, ({ reason }) => reason)].map(
    ([reason, group]) => `${namesOf(group.map(({ node }) => node))} (${REASONS[reason]})`,
  );
  return groups.length === 0 ? null : `not checked: ${groups.join('; ')}`;
}

export function namesOf(names: readonly string[], beforeLast = ', '): string {
  return names.length <= NAMES_MAX + 1
    ? [names.slice(0, -1).join(', '), ...names.slice(-1)].filter((part) => part !== '').join(beforeLast)
    : `${names.slice(0, NAMES_MAX).join(', ')} and ${String(names.length - NAMES_MAX)} more`;
}

/** The words for each kind of obligation, as text that follows "SUBJECT is". */
export const OBLIGATION_WORDS: Readonly<Record<ObligationKind, string>> = {
  serving: 'serving',
  storing: 'able to store data',
  copied: 'copied to its standbys',
  reachable: 'reachable at its name',
  certified: 'served with a valid certificate',
  'backed-up': 'backed up',
  'on-schedule': 'running on schedule',
};

/**
 * Returns the obligations that are pending or unknown. An obligation that has failed, or whose service has, is reported
 * as a problem instead.
 */
export function unconfirmed(obligations: readonly ListedObligation[] = []): readonly ListedObligation[] {
  return obligations.filter(
    ({ state, service }) =>
      state !== 'met' && state !== 'failed' && serviceState(obligations, service ?? '') !== 'failed',
  );
}

/** Returns a text such as "not confirmed yet: wiki (serving)", or null if no obligation is unconfirmed. */
export function unconfirmedText(obligations?: readonly ListedObligation[]): string | null {
  const groups = [...Map.groupBy(unconfirmed(obligations), ({ kind }) => kind)].map(
    ([kind, group]) =>
      `${namesOf([...new Set(group.map(({ subject }) => subject))].sort())} (${OBLIGATION_WORDS[kind]})`,
  );
  return groups.length === 0 ? null : `not confirmed yet: ${groups.join('; ')}`;
}

export function isDown(problems: readonly Pick<Problem, 'service' | 'isOutage'>[], name: string): boolean {
  return problems.some(({ service, isOutage }) => service === name && isOutage === true);
}

/**
 * Whether a monitoring script must be told of a failure: a problem is critical, or an app is down, in part or whole, has
 * exited, waits for its node, or cannot return to the address that its clients use. Such an app becomes critical only
 * after a while, so that a failover sends no alert.
 */
export function isFailing({ problems, obligations = [] }: Pick<Verdict, 'problems' | 'obligations'>): boolean {
  return problems.some(({ code, severity, service, isOutage, isUnreachable }) => {
    if (severity === 'critical') return true;
    if (service === undefined) return false;
    const hasFailingReplica = code === 'SERVICE_FAILING' && serviceState(obligations, service) === 'failed';
    const cannotReturn = code === 'SERVICE_ADDRESS_CHANGED' && severity !== 'notice';
    return (
      isOutage === true || isUnreachable === true || hasFailingReplica || cannotReturn || code === 'SERVICE_EXITED'
    );
  });
}

export function isOutOfReach(problems: readonly Pick<Problem, 'service' | 'isUnreachable'>[], name: string): boolean {
  return problems.some(({ service, isUnreachable }) => service === name && isUnreachable === true);
}

/**
 * Returns whether a service works for its users now, as the worst state of its obligations. Its copies and backups do
 * not count.
 */
export function serviceState(obligations: readonly ListedObligation[], name: string): ListedObligation['state'] {
  const states = obligations
    .filter(({ service, kind }) => service === name && ['serving', 'storing', 'reachable'].includes(kind))
    .map(({ state }) => state);
  return (['failed', 'unknown', 'pending', 'met'] as const).find((state) => states.includes(state)) ?? 'unknown';
}
