/** Runs a `query` step. */
import { concludeFrom } from '#agent/features/plans/conclusion.ts';
import type { Gathered } from '#agent/features/plans/findings.ts';
import { SCHEDULE_LIMITS } from '#agent/features/plans/limits.ts';
import { questionOf } from '#agent/features/queries/registry.ts';
import type { Platform } from '#agent/platform/feature.ts';
import type { Outcome } from './contract.ts';
import type { Activity } from './definition.ts';
import { planOfQuery } from './from-plan.ts';
import { judge, type QueryOutput } from './judge.ts';
import { selectedBy, selectorOf } from './selection.ts';

/** Fails if too few nodes answer to draw a conclusion. */
export async function runQuery({ api, node }: Platform, activity: Activity, signal: AbortSignal): Promise<Outcome & { readonly gathered: Gathered }> {
  const { ask = [] } = activity.query ?? {};
  if (ask.length === 0) {
    const nodes = selectedBy(node.status(), activity).map(({ name }) => name);
    return { output: { nodes, unreachable: [], summary: nodes.join(', '), alert: false, concerns: [] } satisfies QueryOutput, gathered: new Map() };
  }
  const selector = selectorOf(node.status(), activity);
  const answers = ask.map(async (question) => {
    const deadlineMs = (questionOf(question)?.tookMsMax ?? 0) + SCHEDULE_LIMITS.slackMs;
    return [question, await api.call('ask', { question, ...selector, deadlineMs }, { signal })] as const;
  });
  const gathered = new Map(await Promise.all(answers));
  const plan = planOfQuery(activity);
  const { found, answered, failed, silent } = concludeFrom(plan, gathered);
  const { state, text, nodes } = judge(plan, gathered);
  const output: QueryOutput = {
    nodes: (found ?? answered[0]?.answers ?? []).map(({ name }) => name),
    unreachable: [...failed, ...silent].map(({ name, why }) => ({ name, why })),
    summary: text,
    alert: state === 'told',
    concerns: nodes,
  };
  return { output, gathered, ...(state === 'failed' && { error: text }) };
}
