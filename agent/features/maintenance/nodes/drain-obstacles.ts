/** What a drain cannot hand over until somebody acts. Pure. */
import type { Problem } from '#agent/platform/health/health.ts';
import { advise, inTerminal } from '#core/errors/advice.ts';
import { remedy } from '#agent/platform/health/remedy.ts';
import { type DrainAccount, stageOf } from './drain-account.ts';

const NAMED_MAX = 3;

export interface DrainObstacle {
  readonly text: string;
  readonly next?: string | undefined;
}

/**
 * Returns what prevents a drain from finishing. The vote and the store's key move within seconds if any node can take
 * them, so the caller should report an obstacle only once it has lasted.
 */
export function obstaclesOf(account: DrainAccount): readonly DrainObstacle[] {
  const obstacles: DrainObstacle[] = (account.held ?? []).filter(({ isStuck }) => isStuck === true);
  const next = 'Bring a verified node online.';
  if (account.stored?.hasKey === true) obstacles.push({ text: "no other reachable node has the store's key", next });
  if (stageOf(account) === 'vote') obstacles.push({ text: 'no other node has taken over its vote', next });
  return obstacles;
}

export function stuckDrainProblem(node: string, obstacles: readonly DrainObstacle[]): Problem {
  const named = obstacles.slice(0, NAMED_MAX);
  const undo = remedy('repairs', `node drain ${node} --undo`, ['drain', { node, isOver: true }]);
  const step = named[0]?.next;
  return {
    code: 'DRAIN_STUCK',
    severity: 'warning',
    text: `its drain cannot finish: ${named.map(({ text }) => text).join('; ')}`,
    ...advise`${step === undefined ? '' : inTerminal(step)} To return the node to service, run ${undo}.`,
  };
}
