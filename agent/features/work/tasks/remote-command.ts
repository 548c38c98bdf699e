/** `robonet node remote`. */
import type { AgentClient } from '#agent/api/client.ts';
import { findNode } from '#agent/cli/find-node.ts';
import { clientOfOtherMember } from '#agent/cli/other-member.ts';
import { approved } from '#agent/features/cluster/approvals/public/approval.ts';
import { dependantsOf, noteDependants } from '#agent/features/cluster/approvals/public/dependants.ts';
import { confirm } from '#agent/features/cluster/approvals/public/run-operation.ts';
import { operate } from '#agent/features/cluster/operations/public/command.ts';
import type { Dependant } from '#agent/platform/authority/dependants.ts';
import { isRemote } from '#agent/platform/peers/remote.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import { sayWould } from '#core/node/command-line/say-would.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable } from '#core/terminal/table.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import { marking, planMarking } from './public/remote-marking.ts';

interface Plan {
  readonly what: string;
  readonly dependants: readonly Dependant[];
  /** Absent if nothing changes. */
  readonly apply?: () => Promise<unknown>;
}

export async function markRemote(invocation: Invocation, context: VerbContext): Promise<undefined> {
  const { output, signal } = context;
  const client = await clientOfOtherMember(invocation, signal);
  const node = findNode(await client.call('status', {}, { signal }), invocation.argument(0) ?? '');
  if (node.self)
    throw new Fault('RN-CLI-001', 'a node cannot change its own mark', { next: 'Run this on another node.' });
  const remote = !invocation.flag('undo');
  const { what, dependants, apply } = await planOf(client, node, remote, context);
  if (invocation.flag('dryRun')) {
    noteDependants(dependants, context);
    return sayWould(context, printable(what));
  }
  if (apply !== undefined) {
    output.note(printable(`About to ${what}.`));
    if (!invocation.flag('yes')) await confirm(signal);
    await apply();
  }
  output.document('node-remote', {
    node: node.name,
    remote,
    dependants: dependants.map((each) => ({ what: each.what, ends: each.ends, next: each.next })),
  });
  output.line(`${printable(node.name)} is ${remote ? 'a remote device' : 'an ordinary member'}.`);
  noteDependants(dependants, context);
  return undefined;
}

async function planOf(client: AgentClient, node: NodeView, remote: boolean, context: VerbContext): Promise<Plan> {
  if (isRemote(node) === remote) {
    const dependants = remote ? await dependantsOf(client, { node: node.aid, becomesRemote: true }, context) : [];
    return { what: 'change nothing', dependants };
  }
  if (remote) {
    const { input, acceptLosses, ...plan } = await planMarking(client, node);
    return { ...plan, apply: () => operate(client, marking, input, context, { acceptLosses }) };
  }
  await client.call('members.set-remote', { node: node.aid, remote, dryRun: true });
  return {
    what: `make ${node.name} an ordinary member, which can get the mesh's keys and data`,
    dependants: [],
    async apply() {
      const { request } = await client.call('members.set-remote', { node: node.aid, remote });
      await approved(client, { request, value: null }, context);
    },
  };
}
