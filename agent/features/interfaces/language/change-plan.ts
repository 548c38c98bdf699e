/** The plans of the changes that a sentence asks for, in the words that the page uses. */
import { type Client, findChange, planChange } from '#agent/features/cluster/changes/public/plan.ts';
import { cautionsOf, stepSentences } from '#agent/features/cluster/changes/public/wording.ts';
import type { Feature } from '#agent/platform/feature.ts';
import { type Fault, isFault } from '#core/errors/fault.ts';
import { partsOfPlan, type PlanReading } from './reading.ts';
import { type Graph, stagesOf, stepsOf } from '#agent/features/work/workflows/public/plans/graph.ts';
import { consequencesOfAction } from '#agent/features/work/actions/public/action-consequences.ts';
import type { StatusAnswer } from '#agent/features/cluster/status/public/status-answer.ts';
import { selectedBy } from './outlook.ts';

export interface ShownChanges {
  readonly steps: readonly string[];
  readonly cautions: readonly string[];
  /** Why a change would be refused now. A later or scheduled one may still succeed when its turn comes. */
  readonly refusal: Fault | undefined;
}

export async function planChanges(
  reading: PlanReading,
  features: readonly Feature[],
  client: Client,
): Promise<ShownChanges> {
  const steps: string[] = [];
  const cautions: string[] = [];
  let refusal: Fault | undefined;
  for (const { name, input } of partsOfPlan(reading).flatMap(({ intent }) => intent?.change ?? [])) {
    try {
      const plan = await planChange(client, await findChange(features, name), input);
      steps.push(...stepSentences(plan));
      cautions.push(...cautionsOf(plan));
    } catch (error) {
      if (!isFault(error)) throw error;
      refusal ??= error;
      cautions.push(`At present, this would be refused: ${error.message}.`);
    }
  }
  return { steps, cautions, refusal };
}

/** Returns what the sentence's actions do to whatever depends on their nodes. A condition may yet spare some of those. */
export async function actionCautions(graph: Graph, status: StatusAnswer, client: Client): Promise<readonly string[]> {
  const cautions: string[] = [];
  for (const stage of stagesOf(graph))
    for (const { action } of stepsOf(stage, 'act')) {
      const online = selectedBy(stage, status).filter(({ self, liveness }) => self || liveness === 'up');
      cautions.push(...cautionsOf({ steps: [], consequences: await consequencesOfAction(client, action, online) }));
    }
  return cautions;
}
