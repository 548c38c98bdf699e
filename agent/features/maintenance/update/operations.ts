/** The feature's operations, among them the rollout of `update --everywhere`. */
import { NODE_INTERRUPTIONS } from '#agent/features/cluster/holds/public/interruptions.ts';
import { isDeepStrictEqual } from 'node:util';
import * as z from 'zod';
import { approvedSteps } from '#agent/features/cluster/members/public/rollout/approved.ts';
import { requestedSteps } from '#agent/features/cluster/members/public/rollout/requested.ts';
import type { Participant } from '#agent/features/cluster/members/public/rollout/rule.ts';
import { nodeLock, type OperationKind } from '#agent/platform/contract/operation.ts';
import type { OperationSteps } from '#agent/platform/feature.ts';
import { isRemote } from '#agent/platform/peers/remote.ts';
import { HOUR } from '#core/time/time.ts';
import { APPROVAL_LIMITS } from '#mesh/approvals/limits.ts';
import { installSteps } from './rollout/operation.ts';
import { releaseRollout } from './rollout/release-rollout.ts';

const input = z.object({
  release: z.object({ version: z.string().max(64), build: z.string().max(64) }),
  /** The identities of the nodes to update, in rollout order. */
  nodes: z.array(z.string()),
});
type Input = z.output<typeof input>;

export const agentUpdate: OperationKind<Input> = {
  name: 'update.agents',
  input,
  needsAdmin: false,
  patienceMs: HOUR,
  title: ({ release }) => `updating the agents to ${release.version}`,
  locks: ({ nodes }) => nodes.map(nodeLock),
  permits: ({ release, nodes }, { method, input: call }) =>
    method === 'push-agent' &&
    isDeepStrictEqual(call['release'], release) &&
    [call['nodes']].flat().every((node) => nodes.includes(String(node))),
};

/**
 * The most remote devices in one request. A request lasts an hour, and one download takes ten minutes at 512 kbit/s.
 */
const REMOTE_TARGETS_MAX = 3;

export function nextBatch(ready: readonly Participant[]): readonly Participant[] {
  const batch = ready.slice(0, APPROVAL_LIMITS.targetsMax);
  const excess = batch.filter(({ node }) => isRemote(node))[REMOTE_TARGETS_MAX];
  return excess === undefined ? batch : batch.slice(0, batch.indexOf(excess));
}

/**
 * The steps of `update --everywhere`. They can be repeated, because a node that has the release ignores a further
 * request.
 */
const pushSteps = requestedSteps<Input, number>({
  kind: agentUpdate,
  verb: 'updating',
  what: NODE_INTERRUPTIONS.release,
  nodesOf: ({ nodes }) => nodes,
  batchOf: (_, ready) => nextBatch(ready),
  callFor: ({ release }, nodes) => ({ method: 'push-agent', input: { nodes, release } }),
  sequential: {
    schema: z.int().min(0),
    decode: ({ nodes }, count) => ({ requests: [], nodes: nodes.slice(0, count) }),
  },
});

export const operations: readonly OperationSteps[] = [pushSteps, approvedSteps(releaseRollout), installSteps];
