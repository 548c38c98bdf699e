/** The steps of `node remote`. */
import { removeVoteStep, settles } from '#agent/features/cluster/voters/public/vote-steps.ts';
import type { Next } from '#agent/platform/contract/operation.ts';
import type { OperationSteps, StepContext } from '#agent/platform/feature.ts';
import { isRemote } from '#agent/platform/peers/remote.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import { type Marking, marking } from './public/remote-marking.ts';

type Step = 'drain' | 'remove-vote' | 'mark' | 'end-drain';

function nextStep({ name, drains }: Marking, member: NodeView | undefined): Next<Step> {
  if (member === undefined)
    return { kind: 'stop', fault: new Fault(ERROR_CODE.unknownMember, `${name} is no longer a member`) };
  const stage = member.capabilities?.drain;
  if (drains && (member.liveness !== 'up' || member.capabilities === null))
    return { kind: 'wait', text: `${name}, which is offline`, isBlocked: true };
  if (drains && !isRemote(member)) {
    if (stage === undefined) return { kind: 'step', step: 'drain', text: `draining ${name}` };
    if (stage !== 'done') return { kind: 'wait', text: `the services, data and vote of ${name} to move` };
  }
  if (member.voter) return { kind: 'step', step: 'remove-vote', text: `removing the vote of ${name}` };
  if (!isRemote(member)) return { kind: 'step', step: 'mark', text: `marking ${name}` };
  if (drains && stage !== undefined) return { kind: 'step', step: 'end-drain', text: `returning ${name} to service` };
  return { kind: 'done' };
}

async function perform(step: Step, context: StepContext<Marking>): Promise<unknown> {
  const { input, acceptLosses, callApproved } = context;
  const { node } = input;
  if (step === 'remove-vote') return removeVoteStep(context, node);
  if (step === 'mark')
    return callApproved('members.set-remote', { node, remote: true, acceptLosses: [...acceptLosses] });
  const isOver = step === 'end-drain';
  await callApproved('drain', { node, isOver });
  return settles(context, ({ nodes }) =>
    nodes.some(({ aid, capabilities }) => aid === node && (capabilities?.drain === undefined) === isOver),
  );
}

export const markingSteps: OperationSteps<Marking, NodeView | undefined, Step> = {
  kind: marking,
  observe: ({ input, platform }) => platform.node.memberView(input.node),
  nextStep,
  perform,
};
