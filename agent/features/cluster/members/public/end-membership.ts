/** Ends another node's membership, for the changes that remove or replace it. */
import * as z from 'zod';
import type { RunContext } from '#agent/platform/changes/change.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { advise, listing } from '#core/errors/advice.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import type { ClosedView, NodeView } from '#mesh/node/state/views.ts';
import type { Acceptance } from './only-copies.ts';
import { type Removal, removal } from './removal.ts';

const POLL_MS = 200;
const CATCH_UP_MS = 10_000;

export const ifCopied = z.boolean().default(false).describe('refuse if the node has data that may exist nowhere else');

export const hasVoteToRemove = (node: NodeView): boolean => node.voter && !node.self;

export async function closeForGood(
  node: NodeView,
  replacedBy: string | null,
  acceptance: Acceptance,
  context: RunContext<unknown>,
): Promise<ClosedView> {
  if (await removeVoter(node, { replacedBy }, acceptance, context)) return closedView(node, context);
  return (await context.callApproved('close', { node: node.aid, replacedBy, ...acceptance })).value;
}

/**
 * Waits until this node lists the identity as closed, and returns that entry. An agent that reaches no leader
 * can report the operation's end before it has applied the closing.
 */
async function closedView(node: NodeView, { api, signal }: RunContext<unknown>): Promise<ClosedView> {
  const deadline = systemClock.mono() + CATCH_UP_MS;
  do {
    const closed = (await api.call('status', {})).closed.find(({ aid }) => aid === node.aid);
    if (closed !== undefined) return closed;
    await systemClock.sleep(POLL_MS, { signal });
  } while (systemClock.mono() < deadline);
  throw new Fault(ERROR_CODE.noLinkToPeer, `${node.name} was removed, but this node does not list it as closed`, {
    effect: 'It is no longer a member.',
    next: advise`Check ${listing('nodes')}.`,
  });
}

/**
 * Removes a voter with an operation, because that takes two requests, and returns true. Returns false if the node has
 * no vote left and the caller must still request its removal.
 */
export async function removeVoter(
  node: NodeView,
  close: Removal['close'],
  acceptance: Acceptance,
  context: RunContext<unknown>,
): Promise<boolean> {
  if (!hasVoteToRemove(node)) return false;
  await context.operate(removal, { node: node.aid, name: node.name, close }, acceptance);
  return true;
}
