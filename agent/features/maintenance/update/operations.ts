/** `update --everywhere` as an operation. */
import { isDeepStrictEqual } from 'node:util';
import * as z from 'zod';
import { nodeLock, type OperationKind } from '#agent/platform/contract/operation.ts';
import type { OperationSteps } from '#agent/platform/feature.ts';
import { isRemote } from '#agent/platform/peers/remote.ts';
import { HOUR } from '#core/time/time.ts';
import { APPROVAL_LIMITS } from '#mesh/approvals/limits.ts';
import { installSteps } from './rollout/operation.ts';

const input = z.object({
  release: z.object({ version: z.string().max(64), build: z.string().max(64) }),
  /** Identities, in rollout order. */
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

interface Observed {
  readonly done: number;
  readonly remote: readonly string[];
}

/** A request lasts an hour, and one download takes ten minutes at 512 kbit/s. */
const REMOTE_TARGETS_MAX = 3;

function nextBatch(nodes: readonly string[], { done, remote }: Observed): readonly string[] {
  const batch = nodes.slice(done, done + APPROVAL_LIMITS.targetsMax);
  const excess = batch.filter((node) => remote.includes(node))[REMOTE_TARGETS_MAX];
  return excess === undefined ? batch : batch.slice(0, batch.indexOf(excess));
}

/** The checkpoint counts the nodes that are done. A node that has the release does nothing when it is asked again. */
const steps: OperationSteps<Input, Observed, readonly string[], number> = {
  kind: agentUpdate,
  checkpoint: z.int().min(0),
  observe: ({ checkpoint = 0, platform }) => {
    const devices = platform.members.list().filter(isRemote);
    return { done: checkpoint, remote: devices.map(({ aid }) => aid) };
  },
  nextStep({ nodes }, observed) {
    const { done } = observed;
    const batch = nextBatch(nodes, observed);
    const text = `updating nodes ${done + 1} to ${done + batch.length} of ${nodes.length}, one at a time`;
    return batch.length === 0 ? { kind: 'done' } : { kind: 'step', step: batch, text };
  },
  async perform(batch, { input: { release }, platform, checkpoint = 0, save, approved }) {
    const origin = { method: 'push-agent', input: { nodes: batch, release } } as const;
    const { request } = await platform.api.call(origin.method, origin.input);
    // The rollout may restart this agent, and the next attempt must not request it again.
    await (request === null ? save(checkpoint + batch.length) : approved(request, origin, checkpoint + batch.length));
  },
};

export const operations: readonly OperationSteps[] = [steps, installSteps];
