/** The steps of the services' long operations. */
import * as z from 'zod';
import { stepsOfCalls } from '#agent/features/cluster/operations/public/call-list.ts';
import type { OperationSteps } from '#agent/platform/feature.ts';
import { isAway } from '#agent/platform/operations/runner.ts';
import { deploymentSteps } from './deployment/steps.ts';
import { type PlannedMove, signedDeployment, spreading, unsignedDeployment } from './public/operations.ts';
import { nodePreparation, preparationCalls } from './public/preparation-kind.ts';

/**
 * Whether each app has moved, by name. False means that the app was skipped, because one of its nodes has failed since
 * the plan.
 */
const outcomes = z.record(z.string(), z.boolean());
type Outcomes = z.output<typeof outcomes>;

interface Spread {
  readonly outcomes: Outcomes;
  /** The nodes that this node has neither heard from nor found to be down. */
  readonly uncertain: readonly string[];
}

function omissionOf(moved: Outcomes): string | undefined {
  const skipped = Object.keys(moved).filter((name) => moved[name] === false);
  return skipped.length === 0 ? undefined : `${skipped.join(', ')} did not move, because a node was offline`;
}

const spread: OperationSteps<{ moves: PlannedMove[] }, Spread, PlannedMove, Outcomes> = {
  kind: spreading,
  checkpoint: outcomes,
  observe({ platform: { members }, checkpoint = {} }) {
    const silent = members
      .list()
      .filter(({ aid, self, liveness }) => !self && liveness !== 'up' && !isAway(members, aid));
    return { outcomes: checkpoint, uncertain: silent.map(({ aid }) => aid) };
  },
  nextStep({ moves }, observed) {
    const move = moves.find(({ name }) => !Object.hasOwn(observed.outcomes, name));
    if (move === undefined) return { kind: 'done', result: observed.outcomes, omission: omissionOf(observed.outcomes) };
    if (observed.uncertain.includes(move.fromId)) return { kind: 'wait', text: move.from };
    if (observed.uncertain.includes(move.toId)) return { kind: 'wait', text: move.to };
    return { kind: 'step', step: move, text: `moving ${move.name} to ${move.to}` };
  },
  async perform(move, { platform, principal, signal, emit, save, checkpoint }) {
    const isOutdated = [move.fromId, move.toId].some((aid) => isAway(platform.members, aid));
    if (isOutdated)
      emit({ kind: 'note', text: `Not moving ${move.name}, because ${move.from} or ${move.to} is offline.` });
    else {
      emit({ kind: 'data', data: { ...move, state: 'moving' } });
      await (await platform.use('services')).move(move, { principal, signal });
      emit({ kind: 'data', data: { ...move, state: 'moved' } });
    }
    await save({ ...checkpoint, [move.name]: !isOutdated });
  },
};

export const operations: readonly OperationSteps[] = [
  deploymentSteps(unsignedDeployment),
  deploymentSteps(signedDeployment),
  spread,
  stepsOfCalls(nodePreparation, preparationCalls),
];
