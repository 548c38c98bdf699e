/** The steps that end another node's membership: first its vote, then the node. */
import { isVoter, removeVoteStep } from '#agent/features/cluster/voters/public/vote-steps.ts';
import type { Next } from '#agent/platform/contract/operation.ts';
import type { StepContext } from '#agent/platform/feature.ts';
import { lossRefusal } from '#agent/platform/policy/losses.ts';
import { onlyCopiesAmong } from '#agent/platform/workloads/holdings.ts';
import type { Holding } from '#agent/platform/workloads/workloads.ts';
import type { Fault } from '#core/errors/fault.ts';
import { MINUTE, SECOND } from '#core/time/time.ts';
import type { StatusView } from '#mesh/node/state/views.ts';
import { LOSES_ONLY_COPIES } from './errors.ts';
import { holdingsOfNode, memberCalled } from './node-losses.ts';
import type { Removal } from './removal.ts';

/**
 * How long a removal waits for a check that is still running. The file store counts its copies again whenever a node
 * joins, as the successor of the removed node has just done.
 */
const CHECK_WAIT_MS_MAX = 10 * MINUTE;

export type RemovalStep = 'remove-vote' | 'remove';

type Context = Pick<StepContext, 'platform' | 'signal' | 'acceptLosses' | 'callApproved' | 'emit'>;

/** Returns the next step of a node's removal, or undefined once the node is no longer a member. */
export function nextRemovalStep(
  { node, name }: Removal,
  status: Pick<StatusView, 'nodes'>,
): Next<RemovalStep> | undefined {
  if (!status.nodes.some(({ aid }) => aid === node)) return undefined;
  if (isVoter(status, node)) return { kind: 'step', step: 'remove-vote', text: `removing the vote of ${name}` };
  return { kind: 'step', step: 'remove', text: `removing ${name} from the mesh` };
}

export async function performRemoval(
  step: RemovalStep,
  { node, name, close }: Removal,
  context: Context,
): Promise<void> {
  const { callApproved, emit } = context;
  await requireAcceptedLosses(node, context);
  if (step === 'remove-vote') {
    emit({ kind: 'note', text: `Removing the vote of ${name}.` });
    return removeVoteStep(context, node);
  }
  const given = { node, acceptLosses: [...context.acceptLosses] };
  await (close === undefined ? callApproved('forget', given) : callApproved('close', { ...given, ...close }));
}

/**
 * Throws if the node's departure would lose data that was not accepted. Call it before a vote moves, which must not
 * happen for a departure that would then be refused.
 */
export async function requireAcceptedLosses(node: string, { platform, signal, acceptLosses }: Context): Promise<void> {
  const { clock } = platform;
  const member = memberCalled(platform, node);
  if (member === undefined) return;
  const refusalOf = (holdings: readonly Holding[]): Fault | undefined =>
    lossRefusal(LOSES_ONLY_COPIES, { acceptLosses }, onlyCopiesAmong(holdings, member.aid));
  const deadline = clock.mono() + CHECK_WAIT_MS_MAX;
  for (;;) {
    const holdings = await holdingsOfNode(platform, member.aid, { signal });
    const refusal = refusalOf(holdings);
    if (refusal === undefined) return;
    const isCertain = refusalOf(holdings.filter(({ isProvisional }) => isProvisional !== true)) !== undefined;
    if (isCertain || clock.mono() > deadline) throw refusal;
    await clock.sleep(SECOND, { signal });
  }
}
