/** The steps of `leave`: the volumes move, then the vote, and then the node leaves. */
import { volumeDetails } from '#agent/features/deploy/volumes/public/remedies.ts';
import * as z from 'zod';
import { planHandOver } from '#agent/features/cluster/voters/public/hand-over.ts';
import { addVoteStep, isLed, removeVoteStep, settles } from '#agent/features/cluster/voters/public/vote-steps.ts';
import type { Next } from '#agent/platform/contract/operation.ts';
import type { OperationSteps, Platform, StepContext } from '#agent/platform/feature.ts';
import { lossOf } from '#agent/platform/workloads/holdings.ts';
import type { Holding } from '#agent/platform/workloads/workloads.ts';
import { advise, inTerminal } from '#core/errors/advice.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import type { StatusView } from '#mesh/node/state/views.ts';
import { type Departure, departure, departureResult } from './public/departure.ts';
import { errors } from '#agent/features/cluster/members/public/errors.ts';
import { requireAcceptedLosses } from '#agent/features/cluster/members/public/removal-steps.ts';

const checkpoint = departureResult.extend({
  /** The services whose move was refused, and whose loss was accepted. */
  abandoned: z.array(z.string()).default([]),
  hadVote: z.boolean().default(false),
});
type Checkpoint = z.output<typeof checkpoint>;
type Context = StepContext<Departure, Checkpoint>;

const BEGINNING: Checkpoint = { abandoned: [], hadVote: false };

interface Observed extends Checkpoint {
  readonly status: StatusView;
  readonly holdings: readonly Holding[];
}

type Step =
  | { readonly kind: 'move'; readonly holding: Holding }
  | { readonly kind: 'add-vote'; readonly node: string; readonly name: string }
  | { readonly kind: 'remove-vote' }
  | { readonly kind: 'follow'; readonly node: string }
  | { readonly kind: 'leave' };

function nextStep(
  { node, moves }: Departure,
  { status, holdings, abandoned, hadVote, unrecorded }: Observed,
): Next<Step> {
  if (status.mesh === null || status.self.aid !== node) return { kind: 'done', result: { unrecorded } };
  const holding = holdings.find(
    ({ name, movesTo }) => movesTo !== undefined && moves.includes(name) && !abandoned.includes(name),
  );
  if (holding !== undefined) return { kind: 'step', step: { kind: 'move', holding }, text: `moving ${holding.name}` };
  // One of two voters that restarts just after its vote was removed cannot confirm that by itself (C-81).
  const ahead = status.mesh.repairs.flatMap(({ kind, nodes }) => (kind === 'behind' ? nodes : []));
  const voter = status.nodes.find(({ name, voter: hasVote }) => hasVote && ahead.includes(name));
  if (hadVote && voter !== undefined)
    return { kind: 'step', step: { kind: 'follow', node: voter.aid }, text: `catching up with ${voter.name}` };
  const handOver = planHandOver(status);
  if (handOver?.successor === null) return { kind: 'step', step: { kind: 'remove-vote' }, text: 'removing its vote' };
  if (handOver !== null) {
    const { aid, name } = handOver.successor;
    return { kind: 'step', step: { kind: 'add-vote', node: aid, name }, text: `giving ${name} a vote` };
  }
  if (hadVote && !isLed(status)) return { kind: 'wait', text: 'the other voters to elect a leader' };
  return { kind: 'step', step: { kind: 'leave' }, text: 'ending its membership' };
}

async function perform(step: Step, context: Context): Promise<unknown> {
  const { input, platform, emit, save, checkpoint: saved = BEGINNING } = context;
  if (step.kind === 'move') return move(step.holding, context);
  if (step.kind === 'leave') return leave(context);
  if (step.kind === 'follow') {
    const { id } = await platform.api.call('follow-log', { node: step.node });
    return platform.api.call('follow-log', { node: step.node, plan: id });
  }
  await requireAcceptedLosses(input.node, context);
  if (step.kind === 'add-vote') {
    emit({
      kind: 'note',
      text: `Handing the only vote to ${step.name}. Waiting about 10 s for it to catch up with the log.`,
    });
    return addVoteStep(context, step.node);
  }
  emit({ kind: 'note', text: `Removing the vote of ${platform.members.self().name}.` });
  await save({ ...saved, hadVote: true });
  return removeVoteStep(context, input.node);
}

async function move(holding: Holding, context: Context): Promise<void> {
  const { input, platform, principal, signal, acceptLosses, emit, save, checkpoint: saved = BEGINNING } = context;
  const { name, movesTo = [] } = holding;
  let reason = 'no standby is online';
  for (const to of movesTo) {
    emit({ kind: 'note', text: `Moving ${name} with its volumes to ${to}.` });
    try {
      await platform.as(principal).api.call('volumes.move', { volume: name, to }, { signal });
      return;
    } catch (error) {
      if (!isFault(error) || signal.aborted) throw error;
      reason = error.message;
    }
  }
  const loss = lossOf(holding, input.node);
  if (!acceptLosses.includes(loss.id))
    throw new Fault(errors.nodeHasOnlyCopies, `${name} did not move: ${reason}`, {
      ...advise`See ${volumeDetails(name)}. ${inTerminal('To leave without its latest data, add --accept-loss.')}`,
      losses: [loss],
    });
  emit({ kind: 'note', text: `${name} did not move: ${reason}.` });
  await save({ ...saved, abandoned: [...saved.abandoned, name] });
}

async function leave(context: Context): Promise<void> {
  const { platform, acceptLosses, save, checkpoint: saved = BEGINNING } = context;
  try {
    const { unrecorded } = await platform.api.call('leave', { acceptLosses: [...acceptLosses] });
    await save({ ...saved, unrecorded });
  } catch (error) {
    // The mesh can promote the node at any time, and the status shows that only once it is committed.
    const isPromoted =
      isFault(error, ERROR_CODE.membershipChangeImpossible) && (await settles(context, ({ self }) => self.voter));
    if (!isPromoted || saved.hadVote) throw error;
  }
}

async function holdingsOf({ node, workloads }: Platform, self: string): Promise<readonly Holding[]> {
  return node.status().mesh === null ? [] : workloads.holdings(self);
}

export const departureSteps: OperationSteps<Departure, Observed, Step, Checkpoint> = {
  kind: departure,
  checkpoint,
  async check(_, platform) {
    // Throws unless the caller may leave.
    await platform.api.call('approvals.losses', { method: 'leave', input: {} });
    planHandOver(platform.node.status());
  },
  async observe({ input, platform, checkpoint: saved = BEGINNING }) {
    const holdings = await holdingsOf(platform, input.node);
    return { ...saved, holdings, status: platform.node.status() };
  },
  nextStep,
  perform,
};
