/** Runs a `query` step. */
import { concludeFrom } from './public/plans/conclusion.ts';
import type { Gathered } from './public/plans/findings.ts';
import { type Graph, stepOf } from './public/plans/graph.ts';
import { SCHEDULE_LIMITS } from './public/plans/limits.ts';
import { graphFault } from './public/plans/type-check.ts';
import { BUILT_IN, named, type Verbs } from './public/plans/verbs.ts';
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import type { Platform } from '#agent/platform/feature.ts';
import type { Outcome } from './public/schemas.ts';
import type { Activity } from './public/definition.ts';
import { planOfQuery } from './public/from-plan.ts';
import { judge, type QueryOutput } from './judge.ts';
import { selectedBy, selectorOf } from './public/selection.ts';

/** Returns the built-in verbs, with the queries of plugins added if the plan uses any. */
export async function installedVerbs(api: ApiCaller, plan: Graph): Promise<Verbs> {
  if ((stepOf(plan, 'scatter')?.questions ?? []).every((name) => named(BUILT_IN.questions, name) !== undefined))
    return BUILT_IN;
  return { ...BUILT_IN, questions: [...BUILT_IN.questions, ...(await api.call('queries.installed', {}))] };
}

/** Runs a `query` step. The outcome is an error if too few nodes answer to draw a conclusion. */
export async function runQuery(
  { api, node }: Platform,
  activity: Activity,
  signal: AbortSignal,
): Promise<Outcome & { readonly gathered: Gathered }> {
  const { ask = [] } = activity.query ?? {};
  if (ask.length === 0) {
    const nodes = selectedBy(node.status(), activity).map(({ name }) => name);
    return {
      output: { nodes, unreachable: [], summary: nodes.join(', '), alert: false, concerns: [] } satisfies QueryOutput,
      gathered: new Map(),
    };
  }
  const plan = planOfQuery(activity);
  const verbs = await installedVerbs(api, plan);
  const fault = graphFault(plan, verbs);
  if (fault !== undefined) return { error: `${fault}; see \`robonet plugin list\``, gathered: new Map() };
  const selector = selectorOf(node.status(), activity);
  const answers = ask.map(async (question) => {
    const deadlineMs = (named(verbs.questions, question)?.tookMsMax ?? 0) + SCHEDULE_LIMITS.slackMs;
    return [question, await api.call('ask', { question, ...selector, deadlineMs }, { signal })] as const;
  });
  const gathered = new Map(await Promise.all(answers));
  const { found, answered, failed, silent } = concludeFrom(plan, gathered, verbs);
  const { state, text, nodes } = judge(plan, gathered, verbs);
  const output: QueryOutput = {
    nodes: (found ?? answered[0]?.answers ?? []).map(({ name }) => name),
    unreachable: [...failed, ...silent].map(({ name, why }) => ({ name, why })),
    summary: text,
    alert: state === 'told',
    concerns: nodes,
  };
  return { output, gathered, ...(state === 'failed' && { error: text }) };
}
