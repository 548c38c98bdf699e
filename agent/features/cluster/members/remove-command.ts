/** Ends a membership for `node forget`, `node close` and `approve --replaces`. */
import type { AgentClient } from '#agent/api/client.ts';
import { approved } from '#agent/features/cluster/approvals/public/approval.ts';
import { operate } from '#agent/features/cluster/operations/public/command.ts';
import { removeVote } from '#agent/features/cluster/voters/public/hand-over.ts';
import { isUnsupportedByPeer } from '#agent/platform/calls/older-agents.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { Fault } from '#core/errors/fault.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import type { ClosedView, NodeView } from '#mesh/node/state/views.ts';
import type { Acceptance } from './public/only-copies.ts';
import { type Removal, removal } from './public/removal.ts';

const POLL_MS = 200;
const CATCH_UP_MS = 10_000;

export async function forgetForGood(
  client: AgentClient,
  node: NodeView,
  acceptance: Acceptance,
  context: VerbContext,
): Promise<NodeView> {
  if (await removeVoter(client, node, undefined, acceptance, context)) return { ...node, voter: false, leader: false };
  return approved(client, await client.call('forget', { node: node.aid, ...acceptance }), context);
}

export async function closeForGood(
  client: AgentClient,
  node: NodeView,
  input: Acceptance & { readonly replacedBy: string | null },
  context: VerbContext,
): Promise<ClosedView> {
  const { replacedBy, ...acceptance } = input;
  if (await removeVoter(client, node, { replacedBy }, acceptance, context)) return closedView(client, node, context);
  return approved(client, await client.call('close', { node: node.aid, ...input }), context);
}

/** The operation may have run on a node that learnt of the closing sooner. */
async function closedView(client: AgentClient, node: NodeView, { signal }: VerbContext): Promise<ClosedView> {
  const deadline = systemClock.mono() + CATCH_UP_MS;
  do {
    const closed = (await client.call('status', {}, { signal })).closed.find(({ aid }) => aid === node.aid);
    if (closed !== undefined) return closed;
    await systemClock.sleep(POLL_MS, { signal });
  } while (systemClock.mono() < deadline);
  throw new Fault('RN-MESH-023', `${node.name} was removed, but this node does not list it as closed`, {
    effect: 'It is no longer a member.',
    next: 'Check `robonet nodes`.',
  });
}

/** A voter needs two requests, so an operation removes it. False if one request is left to make. */
async function removeVoter(
  client: AgentClient,
  node: NodeView,
  close: Removal['close'],
  acceptance: Acceptance,
  context: VerbContext,
): Promise<boolean> {
  if (!node.voter || node.self) return false;
  try {
    await operate(client, removal, { node: node.aid, name: node.name, close }, context, acceptance);
    return true;
  } catch (error) {
    // A dead voter can block the upgrade of an agent that has no operations.
    if (!isUnsupportedByPeer(error)) throw error;
    await removeVote(client, node, context);
    return false;
  }
}
