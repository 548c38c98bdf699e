/** `robonet leave`. */
import type { AgentClient } from '#agent/api/client.ts';
import { localClient } from '#agent/cli/connection.ts';
import { outlook } from '#agent/features/cluster/approvals/public/approval.ts';
import { dependantsOf, noteDependants } from '#agent/features/cluster/approvals/public/dependants.ts';
import { operate } from '#agent/features/cluster/operations/public/command.ts';
import type { StatusAnswer } from '#agent/features/cluster/status/public/status-answer.ts';
import { planHandOver } from '#agent/features/cluster/voters/public/hand-over.ts';
import { lossOf } from '#agent/platform/workloads/holdings.ts';
import type { Holding } from '#agent/platform/workloads/workloads.ts';
import { isFault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import { sayWould } from '#core/node/command-line/say-would.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable } from '#core/terminal/table.ts';
import { confirmDeparture } from './public/confirm-removal.ts';
import { departure, departureResult } from './public/departure.ts';
import { holdingsOn } from './public/holdings.ts';
import type { Acceptance } from './public/only-copies.ts';

const LEAVE_MS_MAX = 60_000;

type Left = StatusAnswer & { readonly unrecorded?: string | undefined };

export async function leaveMesh(invocation: Invocation, context: VerbContext): Promise<undefined> {
  const { output, signal } = context;
  const client = localClient(invocation);
  const before = await client.call('status', {}, { signal });
  const { self } = before;
  const name = before.mesh?.name;
  const votersLost = invocation.flag('votersLost');
  const plan = votersLost ? null : planHandOver(before);
  if (plan !== null)
    await outlook(
      client,
      plan.successor === null
        ? { kind: 'remove-voter', who: self.aid }
        : { kind: 'add-voter', who: plan.successor.aid, witness: false },
      context,
    );
  const hasPeers = before.nodes.length > 1;
  const dependants = name === undefined || !hasPeers ? [] : await dependantsOf(client, { node: self.aid }, context);
  const canHandOver = before.state === 'member' && hasPeers && !votersLost;
  const holdings = canHandOver ? await holdingsOn(client, self, signal) : [];
  const movable = holdings.filter(({ movesTo = [] }) => movesTo.length > 0);
  // What will move is no loss, so --yes does not accept it.
  const spared = invocation.flag('acceptLoss') ? [] : movable.map((holding) => lossOf(holding, self.aid).id);
  const isInMesh = before.state === 'member' || hasPeers;
  const acceptance = isInMesh ? await confirmDeparture(client, 'leave', self, invocation, context, spared) : {};
  if (invocation.flag('dryRun')) {
    noteDependants(dependants, context);
    return sayWould(
      context,
      ...movable.map((holding) => `try to move ${holding.name} with its volumes to a standby`),
      ...(plan === null ? [] : [`transfer this node's vote to ${plan.successor?.name ?? 'the other voters'}`]),
      name === undefined
        ? 'do nothing: this node belongs to no mesh'
        : `leave the mesh ${name} and delete its secrets from this machine`,
    );
  }
  if (name === undefined && before.state === 'unjoined') {
    output.line('nothing to do: this node belongs to no mesh.');
    output.document('status', before);
    return undefined;
  }
  const status = canHandOver
    ? await handOverAndLeave(client, self.aid, movable, acceptance, context)
    : await client.call('leave', { votersLost, ...acceptance }, { signal, timeoutMs: LEAVE_MS_MAX });
  output.line(`Left the mesh ${printable(name ?? '')}.`);
  if (!votersLost && status.unrecorded !== undefined) output.note(`This node ${printable(status.unrecorded)}.`);
  noteDependants(dependants, context);
  if (votersLost)
    output.note(
      'Next, run `robonet init` on one remaining machine, and `robonet invite` there for each of the others. On those, run `robonet leave --voters-lost`, then `robonet join`.',
    );
  output.document('status', status);
  return undefined;
}

async function handOverAndLeave(
  client: AgentClient,
  node: string,
  movable: readonly Holding[],
  acceptance: Acceptance,
  context: VerbContext,
): Promise<Left> {
  const status = (): Promise<StatusAnswer> => client.call('status', {}, { signal: context.signal });
  const input = { node, moves: movable.map(({ name }) => name) };
  const result = await operate(client, departure, input, context, acceptance).catch(async (error: unknown) => {
    // The agent ends an operator's stream once it knows no operators.
    if (isFault(error, 'RN-MESH-131') && (await status()).mesh === null) return {};
    throw error;
  });
  return { ...(await status()), ...departureResult.parse(result) };
}
