/** Which nodes a plan selects now, and its cost and risk. No node is asked, and none of this is part of the plan's id. Pure. */
import { riskOf } from '#agent/features/work/actions/public/orderable.ts';
import { powerRefusal } from '#agent/features/work/actions/public/power-refusal.ts';
import { type Graph, stagesOf, stepOf, stepsOf } from '#agent/features/work/workflows/public/plans/graph.ts';
import { selectNodes } from '#agent/features/work/workflows/public/plans/select.ts';
import { select } from '#agent/platform/peers/selection.ts';
import { formatDuration } from '#core/terminal/duration.ts';
import type { Millis } from '#core/time/time.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import { BUILT_IN, named, type Verbs } from '#agent/features/work/workflows/public/plans/verbs.ts';
import type { StatusAnswer } from '#agent/features/cluster/status/public/status-answer.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { isFault } from '#core/errors/fault.ts';

export interface Outlook {
  /**
   * The names of the selected nodes, before any condition is checked. If the plan changes nodes, only the nodes of the
   * stages that make a change.
   */
  readonly targets: readonly string[];
  readonly questionCount: number;
  readonly tookMsMax: Millis;
  /** The most nodes that the plan may change, summed over its stages. */
  readonly turnCountMax: number;
  readonly risk: string;
}

/** The risk classes of actions, lowest first. Any other class outranks them. */
const RISKS = ['none', 'service', 'policy'];

/** Returns the nodes that a stage selects. Throws RN-TASK-001 if no node matches. */
export function targetsOf(stage: Graph, status: StatusAnswer): readonly NodeView[] {
  const query = stepOf(stage, 'query');
  if (query === undefined) return [];
  // A node that an order names is not silently left out when it lacks a required capability.
  if (stepOf(stage, 'act') !== undefined)
    for (const name of query.on) select(status, { needs: query.needs.join(','), on: [name] });
  return selectNodes(status, query);
}

/** Returns `targetsOf`, or no node if none matches. */
export function selectedBy(stage: Graph, status: StatusAnswer): readonly NodeView[] {
  try {
    return targetsOf(stage, status);
  } catch (error) {
    if (isFault(error, ERROR_CODE.noNodeMeetsRequirements)) return [];
    throw error;
  }
}

/**
 * Returns why the plan's first step would be refused now, if that step reboots or shuts down known nodes. A later or
 * conditional step is checked when its turn comes.
 */
export function powerRefusalOf(graph: Graph, status: StatusAnswer): ReturnType<typeof powerRefusal> {
  const [query, act] = graph;
  if (query?.kind !== 'query' || act?.kind !== 'act') return undefined;
  if (act.action !== 'reboot' && act.action !== 'shutdown') return undefined;
  return powerRefusal(act.action, status, selectedBy([query, act], status));
}

/** Returns a plan's targets, cost and risk. `targets` holds the node names that each stage selects. */
export function outlookOf(graph: Graph, targets: readonly (readonly string[])[], verbs: Verbs = BUILT_IN): Outlook {
  const stages = stagesOf(graph).map((stage, at) => ({
    stage,
    names: targets[at] ?? [],
    questions: stepOf(stage, 'scatter')?.questions ?? [],
  }));
  const acting = stages.filter(({ stage }) => stepOf(stage, 'act') !== undefined);
  const risks = stepsOf(graph, 'act')
    .flatMap(({ action }) => named(verbs.orders, action) ?? [])
    .map(riskOf);
  const levelOf = (risk: string): number => (RISKS.includes(risk) ? RISKS.indexOf(risk) : RISKS.length);
  return {
    targets: [...new Set((acting.length > 0 ? acting : stages).flatMap(({ names }) => names))],
    questionCount: stages.reduce((sum, { names, questions }) => sum + names.length * questions.length, 0),
    tookMsMax: Math.max(
      0,
      ...stages.flatMap(({ questions }) => questions.map((name) => named(verbs.questions, name)?.tookMsMax ?? 0)),
    ),
    turnCountMax: acting.reduce(
      (sum, { stage, names }) => sum + Math.min(names.length, stepOf(stage, 'rank')?.count ?? Infinity),
      0,
    ),
    risk: risks.toSorted((a, b) => levelOf(b) - levelOf(a))[0] ?? 'none',
  };
}

/** Returns a plan's cost in words, such as "6 queries, which take up to 2 s; work for up to 3 machines". */
export function costWords({ questionCount, tookMsMax, turnCountMax }: Outlook): string {
  const asked = `${String(questionCount)} ${questionCount === 1 ? 'query, which takes' : 'queries, which take'} up to ${formatDuration(tookMsMax)}`;
  const done = `work for up to ${String(turnCountMax)} machine${turnCountMax === 1 ? '' : 's'}`;
  return [...(questionCount > 0 ? [asked] : []), ...(turnCountMax > 0 ? [done] : [])].join('; ');
}
