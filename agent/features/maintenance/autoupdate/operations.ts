/**
 * A node's update of packages as an operation. The operation is local, because a mesh of one or two nodes has no quorum
 * while the node reboots.
 */
import * as z from 'zod';
import { approvedSteps } from '#agent/features/cluster/members/public/rollout/approved.ts';
import { nodeLock, type OperationKind } from '#agent/platform/contract/operation.ts';
import type { OperationSteps } from '#agent/platform/feature.ts';
import { HOUR, SECOND } from '#core/time/time.ts';
import type { OwnUpdate } from './contract.ts';
import { stopped } from './public/errors.ts';
import { nodeRollout } from './node-rollout.ts';

const input = z.object({ node: z.string(), name: z.string(), run: z.string() });
type Input = z.output<typeof input>;

const STEPS = {
  downloading: 'downloading packages',
  copying: 'copying its system',
  draining: 'moving its apps away',
  installing: 'installing packages',
  rebooting: 'rebooting',
  checking: 'checking its network and apps',
} as const;

/**
 * The operation that runs a node's update. It only continues an update that the node has accepted under an approved
 * schedule or request.
 */
export const nodeUpdate: OperationKind<Input> = {
  name: 'autoupdate.node',
  input,
  needsAdmin: true,
  isLocal: true,
  reportsItself: true,
  endsOnFailure: true,
  patienceMs: 2 * HOUR,
  settleMs: 20 * SECOND,
  title: ({ name }) => `updating the packages of ${name}`,
  locks: ({ node }) => [nodeLock(node)],
  runsOn: ({ node }) => node,
  permits: () => false,
};

const steps: OperationSteps<Input, Pick<OwnUpdate, 'preparation' | 'progress'>, 'advance'> = {
  kind: nodeUpdate,
  observe: ({ platform }) => platform.use('autoupdate'),
  nextStep(_input, { progress, preparation }) {
    if (progress === null || progress.phase === 'done') return { kind: 'done', result: progress?.text };
    if (progress.phase === 'failed') return { kind: 'stop', fault: stopped(progress.text) };
    return { kind: 'step', step: 'advance', text: STEPS[preparation ?? progress.phase] };
  },
  perform: async (_step, { platform, signal }) => (await platform.use('autoupdate')).advance(signal),
  onCancel: async (_input, platform) => (await platform.use('autoupdate')).fail('it was cancelled'),
};

export const operations: readonly OperationSteps[] = [steps, approvedSteps(nodeRollout)];
