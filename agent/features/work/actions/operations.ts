import { NODE_INTERRUPTIONS } from '#agent/features/cluster/holds/public/interruptions.ts';
import { requestedSteps } from '#agent/features/cluster/members/public/rollout/requested.ts';
import type { OperationKind } from '#agent/platform/contract/operation.ts';
import type { OperationSteps } from '#agent/platform/feature.ts';
import { doneRequests, packageRollout, rebootRollout, type RolloutInput } from './public/rollouts.ts';
import { omissionsIn } from './public/update-omissions.ts';

function stepsOf(kind: OperationKind<RolloutInput>, action: string, verb: string, what: string): OperationSteps {
  return requestedSteps<RolloutInput, string[]>({
    kind,
    verb,
    what,
    nodesOf: ({ nodes }) => nodes.map(({ aid }) => aid),
    batchOf: ({ nodesPerRequest }, ready) => ready.slice(0, nodesPerRequest),
    callFor: ({ packages, reason }, on) => ({ method: 'act', input: { action, words: packages, on, reason } }),
    ...(action === 'update-packages' && { omissionsIn }),
    sequential: {
      schema: doneRequests,
      decode: ({ nodes, nodesPerRequest }, requests) => ({
        requests,
        nodes: nodes.slice(0, requests.length * nodesPerRequest).map(({ aid }) => aid),
      }),
    },
  });
}

export const operations: readonly OperationSteps[] = [
  stepsOf(packageRollout, 'update-packages', 'updating', NODE_INTERRUPTIONS.packages),
  stepsOf(rebootRollout, 'reboot', 'rebooting', NODE_INTERRUPTIONS.reboot),
];
