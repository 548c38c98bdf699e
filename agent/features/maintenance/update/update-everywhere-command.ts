/** `update --everywhere`: installs the newest release in the mesh on every node, one at a time. */
import type { AgentClient } from '#agent/api/client.ts';
import { approved } from '#agent/features/cluster/approvals/public/approval.ts';
import { dryRun } from '#agent/features/cluster/approvals/public/dry-run-output.ts';
import { operate } from '#agent/features/cluster/operations/public/command.ts';
import { isUnsupportedByPeer } from '#agent/platform/calls/older-agents.ts';
import { clientFor } from '#agent/cli/connection.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import { sayWould } from '#core/node/command-line/say-would.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable } from '#core/terminal/table.ts';
import { MINUTE, SECOND } from '#core/time/time.ts';
import { agentUpdate } from './operations.ts';
import { archOf, planRollout } from './install/rollout-plan.ts';

/** How long the local agent may be unreachable while it installs the release. */
const RESTART_MS_MAX = 3 * MINUTE;

export async function updateEverywhere(invocation: Invocation, context: VerbContext): Promise<undefined> {
  const { output, signal } = context;
  const client = clientFor(invocation);
  const { nodes, agent } = await client.call('status', {}, { signal });
  const offers = await Promise.all(
    [...new Set(nodes.map(archOf))].map((arch) => client.call('releases', { arch }, { signal })),
  );
  const { release, targets, skipped: left } = planRollout(agent, nodes, offers.flat());
  const what = printable(`release ${release.version} (${release.build})`);
  const skipped = left.map(({ node, why }) => ({ name: node.name, why }));
  for (const { name, why } of skipped) output.note(`skipping ${printable(name)}: ${printable(why)}`);
  if (targets.length === 0) {
    const outdated = left.filter(({ isCurrent }) => !isCurrent);
    if (outdated.length > 0)
      throw new Fault('RN-AGENT-028', `no node can be updated to ${what} now`, {
        effect: 'Nothing was changed.',
        changedNothing: true,
        next: outdated.some(({ node }) => node.self || node.liveness === 'up')
          ? 'Run `sudo robonet update --file FILE` on one node of each processor type, or upgrade over SSH with `provision --upgrade HOST`.'
          : 'Run it again when those nodes are online.',
      });
    const current = printable(`all nodes already run version ${release.version}`);
    if (invocation.flag('dryRun')) return sayWould(context, `do nothing: ${current}`);
    output.document('update-everywhere', { release, nodes: [], skipped });
    output.line(`nothing to do: ${current}.`);
    return undefined;
  }
  const aids = targets.map(({ aid }) => aid);
  const names = targets.map(({ name }) => printable(name)).join(', ');
  if (invocation.flag('dryRun'))
    return dryRun(
      client,
      { kind: 'act', operation: 'agent-push', targets: aids },
      context,
      `update ${names} to ${what}, one at a time`,
    );
  await operate(client, agentUpdate, { release, nodes: aids }, context).catch(async (error: unknown) => {
    if (!isUnsupportedByPeer(error)) throw error;
    // The agent is older than this command, which is usual before an update.
    const ordered = await client.call('push-agent', { nodes: aids, release });
    await approved(targets.some(({ self }) => self) ? acrossRestart(client, signal) : client, ordered, context);
  });
  output.document('update-everywhere', { release, nodes: targets.map(({ name }) => name), skipped });
  output.line(`${names} ${targets.length === 1 ? 'runs' : 'run'} ${what} now.`);
  return undefined;
}

/** A client that keeps polling a request while its agent restarts. */
function acrossRestart(client: AgentClient, signal: AbortSignal): AgentClient {
  const call: AgentClient['call'] = async (method, input, options) => {
    for (const deadline = systemClock.mono() + RESTART_MS_MAX; ; await systemClock.sleep(SECOND / 2)) {
      try {
        return await client.call(method, input, options);
      } catch (error) {
        if (method !== 'request' || !isFault(error) || signal.aborted || systemClock.mono() > deadline) throw error;
      }
    }
  };
  return { ...client, call };
}
