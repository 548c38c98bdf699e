/** Moves a vote off a node that is about to leave the mesh or be removed from it. */
import type { RunContext } from '#agent/platform/changes/change.ts';
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import { classOf } from '#agent/platform/peers/node-class.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { inTerminal } from '#core/errors/advice.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import type { ClientContext } from '#agent/platform/contract/work-context.ts';
import { printable } from '#core/terminal/table.ts';
import type { NodeView, StatusView } from '#mesh/node/state/views.ts';

const POLL_MS = 200;
const STEP_MS_MAX = 45_000;

/** What must happen before this node can leave; null if it holds no vote that others depend on. Throws if leaving would make the mesh read-only. */
export function planHandOver({ state, self, nodes }: StatusView): { readonly successor: NodeView | null } | null {
  const others = nodes.filter((node) => !node.self);
  if (state !== 'member' || !self.voter || others.length === 0) return null;
  const voters = others.filter(({ voter }) => voter);
  if (voters.length > 0) {
    const offline = voters.filter(({ liveness }) => liveness !== 'up').map(({ name }) => printable(name));
    if (offline.length * 2 < voters.length) return { successor: null };
    throw new Fault(
      ERROR_CODE.membershipChangeImpossible,
      `this node has a vote, and the mesh would be read-only without it (offline: ${offline.join(', ')})`,
      {
        next: inTerminal(
          'Bring those voters online, or remove them with `robonet node forget NODE`. If the quorum is lost for good, use `robonet leave --voters-lost`.',
        ),
      },
    );
  }
  const [successor] = others
    .filter(canTakeOver)
    .sort((a, b) => Number(classOf(a) !== 'server') - Number(classOf(b) !== 'server'));
  if (successor !== undefined) return { successor };
  throw new Fault(
    ERROR_CODE.membershipChangeImpossible,
    'this node is the only voter, and no verified member is online to take over',
    {
      next: inTerminal(
        'Choose a successor with `robonet voters add NODE`, or remove the other members first with `robonet node forget NODE`.',
      ),
    },
  );
}

function canTakeOver({ liveness, role, access, trust, capabilities }: NodeView): boolean {
  const isEligible =
    (access?.admission === 'verified' && access.rights.work) || ((trust?.level ?? 0) >= 3 && access?.remote !== true);
  return (
    isEligible && liveness === 'up' && (role === 'member' || role === 'voter') && capabilities?.drain === undefined
  );
}

export function removeVote(node: NodeView, context: RunContext<unknown>): Promise<void> {
  return awaitVoteRemoval(context.api, node, context, () => {
    context.output.note(`Removing the vote of ${node.name}.`);
    return context.callApproved('remove-voter', { node: node.aid });
  });
}

/** Calls `remove`, and resolves once the log's configuration no longer counts the node and another voter leads. */
async function awaitVoteRemoval(
  client: ApiCaller,
  node: NodeView,
  context: Pick<ClientContext, 'signal'>,
  remove: () => Promise<unknown>,
): Promise<void> {
  const name = printable(node.name);
  const before = await client.call('status', {}, { signal: context.signal });
  const termMin = (before.mesh?.term ?? 0) + Number(before.mesh?.leader === node.name);
  await remove();
  await until(
    client,
    `the other voters have not taken over from ${name}`,
    context,
    ({ nodes, mesh }) =>
      (mesh?.term ?? 0) >= termMin &&
      nodes.some(({ leader, voter }) => leader && voter) &&
      !nodes.some(({ aid, voter }) => aid === node.aid && voter),
  );
}

async function until(
  client: ApiCaller,
  failure: string,
  { signal }: Pick<ClientContext, 'signal'>,
  isDone: (status: StatusView) => boolean,
): Promise<void> {
  const deadline = systemClock.mono() + STEP_MS_MAX;
  const effect = 'The node is still a member. Votes may have moved.';
  while (!isDone(await client.call('status', {}, { signal }))) {
    if (systemClock.mono() > deadline)
      throw new Fault(ERROR_CODE.membershipChangeImpossible, failure, {
        effect,
        next: inTerminal('Check `robonet voters`, then try again.'),
      });
    await systemClock.sleep(POLL_MS);
    if (signal.aborted) throw new Fault(ERROR_CODE.interrupted, 'interrupted', { effect });
  }
}
