/** Changes of the voters as steps of an operation. Each can be repeated. */
import type { StepContext } from '#agent/platform/feature.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { isFault } from '#core/errors/fault.ts';
import { SECOND } from '#core/time/time.ts';
import type { StatusView } from '#mesh/node/state/views.ts';

const POLL_MS = 200;
const SETTLE_MS = 45 * SECOND;

type Context = Pick<StepContext, 'platform' | 'signal' | 'callApproved'>;

export const isVoter = ({ nodes }: Pick<StatusView, 'nodes'>, node: string): boolean =>
  nodes.some(({ aid, voter }) => aid === node && voter);

/** Whether a voter leads the mesh. False while a leader that has lost its vote has no successor. */
export const isLed = ({ nodes }: Pick<StatusView, 'nodes'>): boolean =>
  nodes.some(({ leader, voter }) => leader && voter);

export function addVoteStep(context: Context, node: string): Promise<void> {
  const request = (): Promise<unknown> => context.callApproved('add-voter', { node, witness: false });
  return change(context, request, (status) => isVoter(status, node));
}

export function removeVoteStep(context: Context, node: string): Promise<void> {
  const request = (): Promise<unknown> => context.callApproved('remove-voter', { node });
  return change(context, request, (status) => !isVoter(status, node));
}

/**
 * Requests a change of the voters, and waits until the status shows it. The status shows a change only once the log has
 * committed it; until then, a repeated request is refused.
 */
async function change(
  context: Context,
  request: () => Promise<unknown>,
  isDone: (status: StatusView) => boolean,
): Promise<void> {
  try {
    await request();
  } catch (error) {
    if (!isFault(error, ERROR_CODE.membershipChangeImpossible) || !(await settles(context, isDone, 5 * SECOND)))
      throw error;
  }
  await settles(context, isDone);
}

export async function settles(
  { platform, signal }: Pick<Context, 'platform' | 'signal'>,
  isDone: (status: StatusView) => boolean,
  withinMs = SETTLE_MS,
): Promise<boolean> {
  const deadline = systemClock.mono() + withinMs;
  while (!isDone(platform.node.status())) {
    if (systemClock.mono() > deadline) return false;
    await systemClock.sleep(POLL_MS, { signal });
  }
  return true;
}
