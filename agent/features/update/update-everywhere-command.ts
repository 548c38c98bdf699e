/** `update --everywhere`: the release of this node on all others, one after the other. */
import { approved, dryRun } from '#agent/features/approvals/approval.ts';
import { clientFor } from '#agent/cli/connection.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import { sayWould } from '#core/node/command-line/say-would.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable } from '#core/terminal/table.ts';
import type { NodeView } from '#mesh/node/state/views.ts';

export async function updateEverywhere(invocation: Invocation, context: VerbContext): Promise<undefined> {
  const { output, signal } = context;
  const client = clientFor(invocation);
  const { nodes, agent } = await client.call('status', {}, { signal });
  const release = { version: agent.version, build: agent.build };
  const what = `release ${release.version} (${release.build})`;
  const peers = nodes.filter(({ self }) => !self);
  const available = new Set<string>();
  for (const arch of new Set(peers.map(archOf))) {
    const offers = await client.call('releases', { arch }, { signal });
    if (offers.some(({ offer }) => offer.build === release.build)) available.add(arch);
  }
  // Members announce their version but not their build, so a signed build is still offered to nodes of the same version.
  const isCurrent = (node: NodeView): boolean => node.capabilities?.agentVersion === release.version && !available.has(archOf(node));
  const others = peers.filter((node) => !isCurrent(node));
  if (others.length === 0) {
    if (invocation.flag('dryRun')) return sayWould(context, `do nothing: all nodes already run version ${release.version}`);
    output.document('update-everywhere', { release, nodes: [], skipped: [] });
    output.line(`nothing to do: all nodes already run version ${release.version}.`);
    return undefined;
  }
  const whyNot = (node: NodeView): string | null => {
    if (node.liveness !== 'up') return 'it cannot be reached';
    return available.has(archOf(node)) ? null : `no node has a signed copy of ${what} for ${archOf(node)}`;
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
      next: others.some(({ liveness }) => liveness === 'up')
        ? 'Run `sudo robonet update --file FILE` on one node of each processor type, or upgrade over SSH with `provision --upgrade HOST`.'
        : 'Run it again when those nodes are online.',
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
