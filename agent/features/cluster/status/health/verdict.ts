/** The one list of problems behind `status`, `doctor`, alerts, the web page and sentences. Pure. */
import type { Problem } from '#agent/platform/health.ts';
import type { Millis } from '#core/time/time.ts';
import type { PortAnswer } from '#mesh/driver/port-probe.ts';
import type { NodeView, StatusView } from '#mesh/node/state/views.ts';
import { clockProblems } from './clocks.ts';
import { isAsleep, isGone, memberProblems, meshProblems } from './problems.ts';
import { type HealthReport, worstFirst } from './report.ts';

const NAMES_MAX = 3;

/** The outcome of asking a node for its report. `wall` in the report is advanced to the time of the verdict. */
export type Check =
  | { readonly report: HealthReport }
  | { readonly failure: 'older-version' | 'silent' | 'refused'; readonly detail: string };

/** A problem and the node that it is on; null for the mesh as a whole. */
export interface Located {
  readonly node: NodeView | null;
  readonly problem: Problem;
  /** Its text already names the node. */
  readonly isNamed?: true;
}

export interface Unchecked {
  readonly node: string;
  readonly reason: 'offline' | 'asleep' | 'drained' | 'older-version' | 'silent' | 'refused' | 'not-asked';
}

export interface ListedProblem extends Pick<Problem, 'code' | 'severity' | 'text' | 'next'> {
  /** Null unless it is on exactly one node. */
  readonly node: string | null;
  /** Empty for the mesh as a whole. */
  readonly nodes: readonly string[];
}

export interface Verdict {
  /** Worst first. */
  readonly problems: readonly ListedProblem[];
  /** Nodes that may have further problems. */
  readonly unchecked: readonly Unchecked[];
}

/** What the ports of offline members answered, by identity. */
export type Ports = ReadonlyMap<string, PortAnswer>;

/** `checks` is by identity, and includes this node. */
export function locateProblems(
  status: StatusView,
  checks: ReadonlyMap<string, Check>,
  now: Millis,
  ports?: Ports,
): readonly Located[] {
  const members = membersIn(status);
  const reports = members.flatMap((node) => {
    const check = checks.get(node.aid);
    return check !== undefined && 'report' in check && !isGone(node) ? [{ node, ...check.report }] : [];
  });
  const clocks = clockProblems(reports.flatMap(({ node, wall }) => (wall === null ? [] : [{ node, wall }])));
  const misdated = new Set(clocks.length < reports.length ? clocks.map(([node]) => node) : []);
  // Nodes word a mesh-wide problem by their own view, so each code is taken from the first node that reports it.
  const reporters = new Map<string, NodeView>();
  const reported = reports.flatMap(({ node, problems, omitted }) =>
    [...problems, ...(omitted === 0 ? [] : [omission(omitted)])].flatMap((problem): Located[] => {
      if (problem.trustsClock === true && misdated.has(node)) return [];
      if (problem.scope !== 'mesh') return [{ node, problem }];
      if (!reporters.has(problem.code)) reporters.set(problem.code, node);
      return reporters.get(problem.code) === node ? [{ node: null, problem }] : [];
    }),
  );
  return [
    ...meshProblems(status).map((problem) => ({ node: null, problem })),
    ...members.flatMap((node) =>
      memberProblems(node, now, ports?.get(node.aid)).map((problem) => ({ node, problem, isNamed: true as const })),
    ),
    ...reported,
    ...clocks.map(([node, problem]) => ({ node, problem })),
    ...members.flatMap((node) => unknownHealth(node, checks.get(node.aid)).map((problem) => ({ node, problem }))),
  ].sort((a, b) => worstFirst(a.problem, b.problem));
}

export function verdictOf(status: StatusView, checks: ReadonlyMap<string, Check>, now: Millis, ports?: Ports): Verdict {
  const members = membersIn(status);
  const alike = Map.groupBy(
    locateProblems(status, checks, now, ports),
    ({ problem: { code, severity, text } }) => `${code} ${severity} ${text}`,
  );
  const problems = [...alike.values()].flatMap(([first, ...others]): ListedProblem[] => {
    if (first === undefined) return [];
    const { code, severity, text, next } = first.problem;
    const nodes = [...new Set([first, ...others].flatMap(({ node }) => node?.name ?? []))];
    const needsName = first.isNamed !== true && nodes.length > 0 && members.length > 1;
    const isElsewhere = needsName && !nodes.includes(status.self.name) && code !== 'HEALTH_UNKNOWN';
    return [
      {
        code,
        severity,
        text: needsName ? `${namesOf(nodes)}: ${text}` : text,
        next: isElsewhere ? `On ${namesOf(nodes)}: ${next}` : next,
        node: nodes.length === 1 ? (nodes[0] ?? null) : null,
        nodes,
      },
    ];
  });
  const unchecked = members.flatMap((node) => {
    const reason = whyUnchecked(node, checks.get(node.aid));
    return reason === null ? [] : [{ node: node.name, reason }];
  });
  return { problems, unchecked };
}

const REASONS: Readonly<Record<Unchecked['reason'], string>> = {
  offline: 'offline',
  asleep: 'asleep or away',
  drained: 'drained',
  'older-version': 'older version',
  silent: 'no answer',
  refused: 'refused',
  'not-asked': 'not asked yet',
};

/** "not checked: laptop (asleep or away)"; null if every node was. */
export function uncheckedText(unchecked: readonly Unchecked[]): string | null {
  const groups = [...Map.groupBy(unchecked, ({ reason }) => reason)].map(
    ([reason, group]) => `${namesOf(group.map(({ node }) => node))} (${REASONS[reason]})`,
  );
  return groups.length === 0 ? null : `not checked: ${groups.join('; ')}`;
}

function namesOf(names: readonly string[]): string {
  return names.length <= NAMES_MAX + 1
    ? names.join(', ')
    : `${names.slice(0, NAMES_MAX).join(', ')} and ${String(names.length - NAMES_MAX)} more`;
}

/** This node first. A refused node's view of the members is out of date, and it can act on none of them. */
function membersIn({ self, nodes, state }: StatusView): readonly NodeView[] {
  return [
    nodes.find((node) => node.self) ?? self,
    ...(state === 'refused' ? [] : nodes.filter((node) => !node.self && node.liveness !== 'left')),
  ];
}

function whyUnchecked(node: NodeView, check: Check | undefined): Unchecked['reason'] | null {
  const hasReport = check !== undefined && 'report' in check;
  if (isAsleep(node) && (isGone(node) || !hasReport)) return 'asleep';
  if (isGone(node)) return node.capabilities?.drain === 'done' ? 'drained' : 'offline';
  return check === undefined ? 'not-asked' : 'report' in check ? null : check.failure;
}

function unknownHealth(node: NodeView, check: Check | undefined): readonly Problem[] {
  if (check === undefined || 'report' in check || isGone(node)) return [];
  const code = 'HEALTH_UNKNOWN';
  if (check.failure === 'older-version')
    return [
      {
        code,
        severity: 'notice',
        text: 'its agent is too old to report its problems',
        next: 'Run `robonet update --everywhere`.',
      },
    ];
  // A laptop that has just gone to sleep still counts as up for some seconds.
  if (check.failure === 'silent' && node.capabilities?.sleeps === true) return [];
  const next =
    check.failure === 'refused'
      ? `Run \`robonet status\` on ${node.name}.`
      : `Run \`robonet doctor\` here and on ${node.name}. If its agent is frozen, run \`sudo systemctl restart robonet\` there.`;
  return [{ code, severity: 'warning', text: `its health is unknown: ${check.detail}`, next }];
}

function omission(count: number): Problem {
  return {
    code: 'PROBLEMS_OMITTED',
    severity: 'notice',
    text: `${String(count)} more problems are not shown`,
    next: 'Run `robonet status`.',
  };
}
