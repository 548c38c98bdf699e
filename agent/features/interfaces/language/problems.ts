/** The problems that an answer names are those of `robonet status`, which asks every member. */
import type { Graph } from '#agent/lib/plans/graph.ts';
import type { ListedProblem } from '#agent/lib/status/verdict.ts';
import { readCheckedStatus } from '#agent/lib/status/read-status.ts';
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import { scopeOf } from './answer.ts';

export async function problemsFor(stage: Graph, api: ApiCaller): Promise<readonly ListedProblem[]> {
  return scopeOf(stage).namesProblems ? (await readCheckedStatus(api)).problems : [];
}
