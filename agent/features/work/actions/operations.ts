import type { OperationSteps } from '#agent/platform/feature.ts';
import { assert } from '#core/errors/assert.ts';
import { doneRequests, packageRollout, type RolloutInput } from './public/package-rollout.ts';

/** A repeated step finds nothing to update. */
const steps: OperationSteps<RolloutInput, string[], string[], string[]> = {
  kind: packageRollout,
  checkpoint: doneRequests,
  observe: ({ checkpoint = [] }) => checkpoint,
  nextStep({ nodes, nodesPerRequest }, done) {
    const batch = nodes.slice(done.length * nodesPerRequest, (done.length + 1) * nodesPerRequest);
    if (batch.length === 0) return { kind: 'done', result: done };
    const text = `updating ${batch.map(({ name }) => name).join(', ')}`;
    return { kind: 'step', step: batch.map(({ aid }) => aid), text };
  },
  async perform(on, { input: { packages, reason }, platform, checkpoint = [], approved }) {
    const origin = { method: 'act', input: { action: 'update-packages', words: packages, on, reason } } as const;
    const { request } = await platform.api.call(origin.method, origin.input);
    assert(request !== null, 'only a dry run has no request');
    await approved(request, origin, [...checkpoint, request]);
  },
};

export const operations: readonly OperationSteps[] = [steps];
