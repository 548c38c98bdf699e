/** `update --everywhere`: the release of this node on all others, one after the other. */
import { approved, dryRun } from '#agent/features/approvals/approval.ts';
import { clientFor } from '#agent/cli/connection.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable } from '#core/terminal/table.ts';
import type { NodeView } from '#mesh/node/state/views.ts';

export async function updateEverywhere(invocation: Invocation, context: VerbContext): Promise<undefined> {
  const { output, signal } = context;
  const client = clientFor(invocation);
  const { nodes, agent } = await client.call('status', {}, { signal });
  const release = { version: agent.version, build: agent.build };
  const what = `release ${release.version} (${release.build})`;
  const others = nodes.filter(({ self }) => !self);
  const available = new Set<string>();
  for (const arch of new Set(others.map(archOf))) {
    const offers = await client.call('releases', { arch }, { signal });
    if (offers.some(({ offer }) => offer.build === release.build)) available.add(arch);
  }
  const whyNot = (node: NodeView): string | null => {
    if (node.liveness !== 'up') return 'it cannot be reached';
    return available.has(archOf(node)) ? null : `no node has ${what} for ${archOf(node)}: update one of them with --file first`;
  };
  const targets = others.filter((node) => whyNot(node) === null);
  const skipped = others.flatMap((node) => {
    const why = whyNot(node);
    return why === null ? [] : [{ name: node.name, why }];
  });
  const names = targets.map(({ name }) => printable(name)).join(', ');
  for (const { name, why } of skipped) output.note(`skipping ${printable(name)}: ${printable(why)}`);
  if (targets.length === 0)
    throw new Fault('RN-AGENT-028', `no node can be updated to ${what} now`, {
      effect: 'Nothing was changed.',
      next: 'If the nodes do not run it already, update one of them with --file first; the others then fetch it from there.',
    });
  if (invocation.flag('dryRun'))
    return dryRun(
      client,
      { kind: 'act', operation: 'agent-push', targets: targets.map(({ aid }) => aid) },
      context,
      `update ${names} to ${what}, one at a time`,
    );
  await approved(client, await client.call('push-agent', { nodes: targets.map(({ aid }) => aid), release }), context);
  output.document('update-everywhere', { release, nodes: targets.map(({ name }) => name), skipped });
  output.line(`${names} ${targets.length === 1 ? 'runs' : 'run'} ${what} now.`);
  return undefined;
}

function archOf({ capabilities }: NodeView): string {
  return capabilities?.arch ?? 'unknown';
}
