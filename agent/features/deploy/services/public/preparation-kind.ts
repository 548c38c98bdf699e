/** Preparing a node as an operation: one signature covers all of its requests. */
import { isPlanned, type PlannedCall } from '#agent/features/cluster/operations/public/call-list.ts';
import { nodeLock, type OperationKind } from '#agent/platform/contract/operation.ts';
import { HOUR } from '#core/time/time.ts';
import { preparationRequests } from './preparation-requests.ts';
import { type NodeNeeds, nodeNeeds } from './schemas.ts';

export function preparationCalls(needs: NodeNeeds): readonly PlannedCall[] {
  return preparationRequests(needs).map(({ operation, what }) => ({
    method: 'approvals.request',
    input: operation,
    text: `working to ${what}`,
  }));
}

export const nodePreparation: OperationKind<NodeNeeds> = {
  name: 'services.prepare',
  input: nodeNeeds,
  needsAdmin: false,
  // Installing packages reports no progress.
  patienceMs: HOUR,
  title: ({ name }) => `preparing ${name}`,
  locks: ({ node }) => [nodeLock(node)],
  permits: (needs, call) => isPlanned(preparationCalls(needs), call),
};
