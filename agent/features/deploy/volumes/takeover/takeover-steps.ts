/** The steps of `node take-over`: a repair of the quorum if it is lost, and then the volumes. */
import { quorumMargin } from '#agent/features/cluster/status/public/quorum-margin.ts';
import type { Next } from '#agent/platform/contract/operation.ts';
import type { OperationSteps } from '#agent/platform/feature.ts';
import { type Takeover, takeover as takeoverResult } from '../public/schemas.ts';
import { repairReason, takeover, type TakeoverInput } from '../public/takeover.ts';

interface Observed {
  readonly hasQuorum: boolean;
  readonly result: Takeover | undefined;
}

type Step = 'repair' | 'take-over';

function nextStep({ name, repair }: TakeoverInput, { hasQuorum, result }: Observed): Next<Step> {
  if (result !== undefined) return { kind: 'done', result };
  if (repair !== null && !hasQuorum) return { kind: 'step', step: 'repair', text: 'making this node the only voter' };
  return { kind: 'step', step: 'take-over', text: `taking over the volumes of ${name}` };
}

const steps: OperationSteps<TakeoverInput, Observed, Step, Takeover> = {
  kind: takeover,
  checkpoint: takeoverResult,
  observe: ({ platform, checkpoint }) => ({
    hasQuorum: (quorumMargin(platform.node.status()) ?? 0) >= 0,
    result: checkpoint,
  }),
  nextStep,
  async perform(step, { input: { node, name, repair }, platform: { api }, signal, save }) {
    // The dry run refuses if the node has returned since the plan, or if its machine answers.
    const result = await api.call('volumes.take-over-from', { node, dryRun: step === 'repair' }, { signal });
    if (step === 'take-over') await save(result);
    else await api.call('repair-quorum', { reason: repairReason(name), plan: repair }, { signal });
  },
};

export const operations: readonly OperationSteps[] = [steps];
