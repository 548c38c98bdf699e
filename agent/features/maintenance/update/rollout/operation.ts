/**
 * A node's step of a rollout as an operation, whose lock excludes other work on the node. The operation is local,
 * because it may restart a voter.
 */
import * as z from 'zod';
import { nodeLock, type OperationKind } from '#agent/platform/contract/operation.ts';
import type { OperationSteps } from '#agent/platform/feature.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { HOUR } from '#core/time/time.ts';
import type { Installation } from '../public/schemas.ts';

const input = z.object({ node: z.string(), name: z.string() });
type Input = z.output<typeof input>;

export const agentInstall: OperationKind<Input> = {
  name: 'update.install',
  input,
  needsAdmin: true,
  isLocal: true,
  reportsItself: true,
  endsOnFailure: true,
  patienceMs: HOUR,
  title: ({ name }) => `updating roboNet on ${name}`,
  locks: ({ node }) => [nodeLock(node)],
  runsOn: ({ node }) => node,
  permits: () => false,
};

export const installSteps: OperationSteps<Input, Installation | undefined, 'advance'> = {
  kind: agentInstall,
  observe: async ({ platform }) => (await platform.use('update')).state,
  nextStep(_input, state) {
    if (state === undefined || state.phase === 'done') return { kind: 'done' };
    if (state.phase === 'downloading') return { kind: 'step', step: 'advance', text: 'downloading the release' };
    if (state.phase === 'restarting') return { kind: 'step', step: 'advance', text: 'checking the new agent' };
    return { kind: 'stop', fault: new Fault(ERROR_CODE.releaseRolledBack, state.detail) };
  },
  perform: async (_step, { platform, signal }) => (await platform.use('update')).advance(signal),
  onCancel: async (_input, platform) => (await platform.use('update')).cancel(),
};
