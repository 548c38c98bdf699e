/** Reads the problems that an answer names. They are the problems of `robonet status`, which queries every node. */
import type { Graph } from '#agent/features/work/workflows/public/plans/graph.ts';
import type { ListedProblem } from '#agent/features/cluster/status/public/verdict.ts';
import { withUnconfirmed } from '#agent/features/cluster/status/public/entries.ts';
import { readCheckedStatus } from '#agent/features/cluster/status/public/read-status.ts';
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import { isAboutDisks, scopeOf } from './answer.ts';

export async function problemsFor(stage: Graph, api: ApiCaller): Promise<readonly ListedProblem[]> {
  return scopeOf(stage).namesProblems || isAboutDisks(stage) ? withUnconfirmed(await readCheckedStatus(api)) : [];
}
