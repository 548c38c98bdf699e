/** The one list of problems behind `status`, `doctor`, alerts, the web page and sentences. Pure. */
import { withPlainWords } from '../plain/explain.ts';
import type { Problem } from '#agent/platform/health/health.ts';
import { advise, inTerminal, listing } from '#core/errors/advice.ts';
import type { Millis } from '#core/time/time.ts';
import type { NodeView, StatusView } from '#mesh/node/state/views.ts';
import {
  type Check,
  type Located,
  type Unchecked,
  type ListedProblem,
  type Verdict,
  namesOf,
} from '#agent/features/cluster/status/public/verdict.ts';
import { clockProblems } from '#agent/features/cluster/status/public/clocks.ts';
import { fact } from '#agent/platform/health/obligation.ts';
import type { Consequence } from '#agent/platform/health/consequence.ts';
import { withPossibleRemedies } from './blocked-remedies.ts';
import { withCauses } from './causes.ts';
import { type Assessed, listObligations, unwitnessed } from './obligations.ts';
import {
  type Absence,
  awayProblem,
  isAsleep,
  isGone,
  LOG_BEHIND,
  type LostRelay,
  memberProblems,
  meshProblems,
} from './problems.ts';
import { worstFirst } from '#agent/features/cluster/status/public/report.ts';
import { isRemote } from '#agent/platform/peers/remote.ts';

export interface Findings {
  /** What is known about offline members, by identity. */
  readonly absences?: ReadonlyMap<string, Absence> | undefined;
  readonly obligations?: readonly Assessed[];
  /** By identity, what the features say depends on each offline member. */
  readonly consequences?: ReadonlyMap<string, readonly Consequence[]>;
  /** By identity, the remote devices that have lost their relay. */
  readonly cutOff?: ReadonlyMap<string, LostRelay>;
  /** The IDs of the nodes whose absence is expected, and so is no problem yet. */
  readonly excused?: ReadonlySet<string>;
}

const ABSENCE_CODES = ['NODE_DOWN', 'NODE_SUSPECT', 'NODE_UNSTABLE'];

/**
 * Returns all problems of the mesh, worst first, each with its node and causes. `checks` is keyed by node ID, and
 * includes this node.
 */
export function locateProblems(
  status: StatusView,
  checks: ReadonlyMap<string, Check>,
  now: Millis,
  { absences, obligations = [], consequences, cutOff, excused }: Findings = {},
): readonly Located[] {
  const members = membersIn(status);
  const reports = members.flatMap((node) => {
    const check = checks.get(node.aid);
    return check !== undefined && 'report' in check && !isGone(node) ? [{ node, ...check.report }] : [];
  });
  const clocks = clockProblems(reports.flatMap(({ node, wall }) => (wall === null ? [] : [{ node, wall }])));
  const misdated = new Set(clocks.length < reports.length ? clocks.map(([node]) => node) : []);
  const beforeRepair = status.mesh?.repairs.flatMap(({ kind, nodes }) => (kind === 'unfollowed' ? nodes : [])) ?? [];
  // Nodes word a mesh-wide problem by their own view, so each code is taken from the first node that reports it.
  const reporters = new Map<string, NodeView>();
  const reported = reports.flatMap(({ node, problems, omitted }) =>
    [...problems, ...(omitted === 0 ? [] : [omission(omitted)])].flatMap((problem): Located[] => {
      if (problem.trustsClock === true && misdated.has(node)) return [];
      if (problem.scope !== 'mesh') return [{ node, problem }];
      const hasOutdatedView = beforeRepair.includes(node.name) || problems.some(({ code }) => code === LOG_BEHIND);
      if (hasOutdatedView) return [];
      if (!reporters.has(problem.code)) reporters.set(problem.code, node);
      return reporters.get(problem.code) === node ? [{ node: null, problem }] : [];
    }),
  );
  const onlyCopies = [...(absences ?? [])].flatMap(([aid, { byKind }]) => (byKind ? [[aid, byKind] as const] : []));
  const knowledge = { self: status.self.name, onlyCopies: new Map(onlyCopies) };
  const away = awayProblem(status, absences);
  if (away !== undefined) {
    const own = reported.filter(({ node, problem }) => node?.self === true && problem.dependsOn === undefined);
    const known = [{ node: null, problem: away }, ...own].sort((a, b) => worstFirst(a.problem, b.problem));
    return withPlainWords(known, knowledge);
  }
  const isExpected = (node: NodeView, { code, dependsOn = [] }: Problem): boolean => {
    const isOutdated = isGone(node) && dependsOn.includes(fact('online', node.aid));
    return excused?.has(node.aid) === true && (ABSENCE_CODES.includes(code) || isOutdated);
  };
  // An absence with a known reason is no sign that this node has lost its own network.
  const hasKnownReason = (aid: string): boolean => excused?.has(aid) === true || cutOff?.has(aid) === true;
  const counted = status.nodes.filter(({ aid, liveness }) => liveness === 'up' || !hasKnownReason(aid));
  const all = [
    ...meshProblems({ ...status, nodes: counted }, absences).map((problem) => ({ node: null, problem })),
    ...members.flatMap((node) =>
      memberProblems(status, node, now, absences?.get(node.aid), cutOff?.get(node.aid))
        .filter((problem) => !isExpected(node, problem))
        .map((problem) => ({
          node,
          problem,
          isNamed: true as const,
        })),
    ),
    ...reported,
    ...clocks.map(([node, problem]) => ({ node, problem })),
    ...members
      .filter((node) => !isGone(node))
      .flatMap((node) => {
        const check = checks.get(node.aid);
        return [...unknownHealth(node, check), ...unwitnessed(obligations, node, check)].map((problem) => ({
          node,
          problem,
        }));
      }),
  ];
  const expected = members
    .filter((node) => !node.self && node.liveness !== 'up' && (isAsleep(node) || excused?.has(node.aid) === true))
    .map((node) => ({ node, problem: expectedAbsence(node), isNamed: true as const }));
  const sorted = [...all, ...expected].sort((a, b) => worstFirst(a.problem, b.problem));
  const linked = withCauses(sorted, consequences);
  // An expected absence is listed only as the cause of another problem.
  const isIdle = ({ problem }: Located): boolean =>
    expected.some((each) => each.problem === problem) &&
    !linked.some(({ causes = [] }) => causes.some((cause) => cause.problem === problem));
  const judged = linked
    .filter((each) => !isIdle(each))
    .map((each) => ({
      ...each,
      problem: withPossibleRemedies(each.problem, status),
    }));
  return withPlainWords(judged, knowledge);
}

export function verdictOf(
  status: StatusView,
  checks: ReadonlyMap<string, Check>,
  now: Millis,
  findings: Findings = {},
): Verdict {
  const members = membersIn(status);
  const located = locateProblems(status, checks, now, findings);
  const wordingOf = ({ problem: { code, severity, text } }: Located): string => `${code} ${severity} ${text}`;
  const keyOf = (each: Located): string => [each, ...(each.causes ?? []).slice(-1)].map(wordingOf).join('\n');
  const alike = Map.groupBy(located, keyOf);
  const keys = [...alike.keys()];
  const problems = [...alike.values()].flatMap(([first, ...others]): ListedProblem[] => {
    if (first === undefined) return [];
    const {
      code,
      severity,
      text,
      next,
      service,
      summary,
      remedies,
      inTerminal: passages,
      isOutage,
      isUnreachable,
    } = first.problem;
    const root = first.causes?.at(-1);
    const nodes = [...new Set([first, ...others].flatMap(({ node }) => node?.name ?? []))];
    const needsName = first.isNamed !== true && nodes.length > 0 && members.length > 1;
    const saysWhere = (remedies ?? []).some(({ page }) => page === undefined) || code === 'HEALTH_UNKNOWN';
    const isElsewhere = needsName && !nodes.includes(status.self.name) && !saysWhere;
    return [
      {
        code,
        severity,
        text: needsName ? `${namesOf(nodes)}: ${text}` : text,
        next: isElsewhere ? `On ${namesOf(nodes)}: ${next}` : next,
        node: nodes.length === 1 ? (nodes[0] ?? null) : null,
        nodes,
        service,
        summary,
        remedies,
        ...(passages !== undefined && { inTerminal: passages }),
        isOutage,
        isUnreachable,
        plain: first.plain,
        effects: first.effects,
        cause: root && keys.indexOf(wordingOf(root)),
      },
    ];
  });
  const expected = members.filter(({ aid, liveness }) => liveness !== 'up' && findings.excused?.has(aid) === true);
  const unchecked = members.flatMap((node): Unchecked[] => {
    const reason = expected.includes(node) ? 'asleep' : whyUnchecked(node, checks.get(node.aid));
    if (reason === 'not-asked' && isRemote(status.self)) return [{ node: node.name, reason: 'other-site' }];
    return reason === null ? [] : [{ node: node.name, reason }];
  });
  const online = new Map([...checks].filter(([aid]) => members.some((node) => node.aid === aid && !isGone(node))));
  const due = findings.obligations?.filter(({ witness }) => !expected.some(({ aid }) => aid === witness));
  const listed = due && listObligations(due, online, located);
  const isAway = awayProblem(status, findings.absences) !== undefined;
  const obligations = isAway ? listed?.map((each) => ({ ...each, state: 'unknown' as const })) : listed;
  return { problems, unchecked, obligations };
}

/**
 * Returns the nodes to report on, with this node first. A node that the mesh refuses gets only itself: its view of the
 * others is out of date, and it can act on none of them.
 */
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
  if (check === undefined || 'report' in check) return [];
  const code = 'HEALTH_UNKNOWN';
  // A laptop that has just gone to sleep still counts as up for some seconds.
  if (check.failure === 'silent' && node.capabilities?.sleeps === true) return [];
  const next =
    check.failure === 'refused'
      ? inTerminal(`Run \`robonet status\` on ${node.name}.`)
      : inTerminal(
          `Run \`robonet doctor\` here and on ${node.name}. If its agent is frozen, run \`sudo systemctl restart robonet\` there.`,
        );
  return [
    {
      code,
      severity: 'warning',
      text: `its health is unknown: ${check.detail}`,
      ...next,
      dependsOn: [fact('online', node.aid)],
    },
  ];
}

function expectedAbsence({ aid, name }: NodeView): Problem {
  const step = 'If you need it now, check its power and network.';
  return {
    code: 'NODE_DOWN',
    severity: 'notice',
    text: `${name} is offline, as is expected at times`,
    next: step,
    explains: [fact('online', aid)],
    plain: { step },
  };
}

function omission(count: number): Problem {
  return {
    code: 'PROBLEMS_OMITTED',
    severity: 'notice',
    text: `${String(count)} more problems are not shown`,
    ...advise`Run ${listing('status')}.`,
  };
}
