/** The steps of `node retire`. */
import * as z from 'zod';
import { consequencesOf } from '#agent/features/cluster/changes/public/node-plan.ts';
import { holdingsOfNode } from '#agent/features/cluster/members/public/node-losses.ts';
import {
  nextRemovalStep,
  performRemoval,
  type RemovalStep,
} from '#agent/features/cluster/members/public/removal-steps.ts';
import { settles } from '#agent/features/cluster/voters/public/vote-steps.ts';
import type { Next } from '#agent/platform/contract/operation.ts';
import type { OperationSteps, StepContext } from '#agent/platform/feature.ts';
import type { Consequence } from '#agent/platform/health/consequence.ts';
import { mayBeOnlyCopy } from '#agent/platform/workloads/holdings.ts';
import type { Holding } from '#agent/platform/workloads/workloads.ts';
import { SECOND } from '#core/time/time.ts';
import type { StatusView } from '#mesh/node/state/views.ts';
import type { DrainView } from './contract.ts';
import { refusalForData, refusalForNewLosses, type Retirement, retirement } from './public/retirement.ts';

/** How long a node may take to announce its drain, also after a restart. */
const ANNOUNCE_MS = 10 * SECOND;

/**
 * The operation's checkpoint. It is needed because a node in service looks the same before its drain and after somebody
 * has ended the drain.
 */
const phase = z.enum(['draining', 'called-off']);
type Phase = z.output<typeof phase>;

export interface Observed {
  readonly status: Pick<StatusView, 'nodes'>;
  readonly phase: Phase | undefined;
  readonly stage: DrainView['stage'];
  /** What remains on the node. Empty until the node is drained. */
  readonly holdings: readonly Holding[];
  /** The consequences of the node's removal. Empty until the node is drained. */
  readonly consequences: readonly Consequence[];
}

type Step = RemovalStep | 'drain' | 'call-off';

export function nextStep(input: Retirement, observed: Observed): Next<Step> {
  const { node, name } = input;
  const { status, stage, holdings } = observed;
  const removal = nextRemovalStep(input, status);
  if (removal === undefined) return { kind: 'done', result: { isRetired: true } };
  if (observed.phase === 'called-off') return { kind: 'done', result: { isRetired: false } };
  const isOnline = status.nodes.some(({ aid, liveness }) => aid === node && liveness === 'up');
  if (!isOnline && stage !== 'done')
    return { kind: 'wait', text: `${name}, which is offline and not drained`, isBlocked: true };
  if (observed.phase === undefined) return { kind: 'step', step: 'drain', text: `draining ${name}` };
  if (stage === 'in-service')
    return { kind: 'step', step: 'call-off', text: `checking whether ${name} is back in service` };
  if (stage !== 'done') return { kind: 'wait', text: `the services, data and vote of ${name} to move` };
  // Stored files are ignored, because the drain has confirmed that each has been copied.
  const staying = holdings.filter((each) => mayBeOnlyCopy(each) && each.kind !== 'objects');
  const fault = refusalForData(input, staying) ?? refusalForNewLosses(input, observed.consequences);
  return fault === undefined ? removal : { kind: 'stop', fault };
}

async function perform(step: Step, context: StepContext<Retirement, Phase>): Promise<void> {
  const { input, platform, callApproved, save } = context;
  const { node } = input;
  const isDraining = ({ nodes }: StatusView): boolean =>
    nodes.some(({ aid, capabilities }) => aid === node && capabilities?.drain !== undefined);
  if (step === 'drain') {
    if (!isDraining(platform.node.status())) await callApproved('drain', { node, isOver: false });
    if (await settles(context, isDraining, ANNOUNCE_MS)) await save('draining');
  } else if (step === 'call-off') {
    const isInService = !(await settles(context, isDraining, ANNOUNCE_MS));
    if (isInService && platform.members.get(node)?.liveness === 'up') await save('called-off');
  } else await performRemoval(step, input, context);
}

export const retirementSteps: OperationSteps<Retirement, Observed, Step, Phase> = {
  kind: retirement,
  checkpoint: phase,
  async observe({ input: { node }, platform, signal, checkpoint }) {
    const isMember = platform.members.get(node) !== undefined;
    const stage = isMember ? (await platform.api.call('drain-view', { node }, { signal })).stage : 'in-service';
    const holdings = stage === 'done' ? await holdingsOfNode(platform, node, { signal }) : [];
    const consequences = stage === 'done' ? await consequencesOf(platform.api, { aid: node }, 'remove') : [];
    return { status: platform.node.status(), phase: checkpoint, stage, holdings, consequences };
  },
  nextStep,
  perform,
};
