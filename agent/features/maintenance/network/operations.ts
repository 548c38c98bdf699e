import { NODE_INTERRUPTIONS } from '#agent/features/cluster/holds/public/interruptions.ts';
import type { Postponement } from '#agent/features/cluster/holds/public/schemas.ts';
import type { OperationSteps } from '#agent/platform/feature.ts';
import { Fault } from '#core/errors/fault.ts';
import { MINUTE } from '#core/time/time.ts';
import { errors } from './model/errors.ts';
import { type ChangeInput, networkChange } from './kind.ts';
import { type Outcomes, outcomes, type Trial } from './model/schemas.ts';

interface Observed {
  readonly finished: Outcomes;
  /** The ID for this operation's trials. It changes when the operation is resumed, so that the node tries again. */
  readonly id: string;
  /** The last trial of the first unfinished node. */
  readonly trial: Trial | null;
}

type Step = { readonly node: string; readonly id: string } | { readonly finished: Outcomes };

const steps: OperationSteps<ChangeInput, Observed, Step, Outcomes> = {
  kind: networkChange,
  checkpoint: outcomes,
  async observe({ id, startedAt, input, checkpoint: finished = [], platform, signal }) {
    const node = input.nodes[finished.length];
    const trial = node === undefined ? null : await platform.rpc.call(node.aid, 'network.last-trial', {}, { signal });
    return { finished, id: `${id}-${Math.round(startedAt)}`, trial };
  },
  nextStep({ nodes }, { finished, id, trial }) {
    const node = nodes[finished.length];
    if (node === undefined) return { kind: 'done', result: finished };
    if (trial?.state === 'open') return { kind: 'wait', text: `${node.name} to test its new settings` };
    const retry = `${id}-again`;
    if (trial === null || ![id, retry].includes(trial.id))
      return { kind: 'step', step: { node: node.aid, id }, text: `changing ${node.name}` };
    // Retry only once, because the change itself may be what stops the node.
    if (trial.state === 'interrupted' && trial.id === id)
      return { kind: 'step', step: { node: node.aid, id: retry }, text: `changing ${node.name}` };
    if (trial.state !== 'kept')
      return {
        kind: 'stop',
        fault: new Fault(errors.networkSettingsReverted, `${node.name} reverted the change: ${trial.text}`),
      };
    const step = { finished: [...finished, { node: node.name, text: trial.text }] };
    return { kind: 'step', step, text: `finishing ${node.name}` };
  },
  async perform(step, { input: { change, password }, platform, signal, save, emit }) {
    if ('finished' in step) {
      await save(step.finished);
      for (const { node, text } of step.finished.slice(-1)) emit({ kind: 'line', text: `${node}: ${text}.` });
      return;
    }
    const { name } = platform.members.find(step.node);
    const holds = await platform.use('holds');
    const onWait = ({ text }: Postponement): void => emit({ kind: 'progress', text: `${name} waits for ${text}` });
    await holds.wait(step.node, { what: NODE_INTERRUPTIONS.network }, { signal, onWait });
    await platform.rpc.call(step.node, 'network.try', { ...step, change, password }, { signal, timeoutMs: MINUTE });
    emit({ kind: 'progress', text: `${name} is testing its new settings` });
  },
};

export const operations: readonly OperationSteps[] = [steps];
