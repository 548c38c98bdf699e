/** `node take-over` and `volume recover`: the commands for a node that has died or was reinstalled. */
import type { AgentClient } from '#agent/api/client.ts';
import { clientFor } from '#agent/cli/connection.ts';
import { findNode } from '#agent/cli/find-node.ts';
import { confirm } from '#agent/features/cluster/approvals/public/run-operation.ts';
import { quorumMargin } from '#agent/features/cluster/status/public/quorum-margin.ts';
import { refused } from './public/errors.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import { sayWould } from '#core/node/command-line/say-would.ts';
import { formatTimestamp } from '#core/node/command-line/timestamp.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable } from '#core/terminal/table.ts';
import type { RepairPlan } from '#mesh/node/state/repair-views.ts';
import type { FoundVolumes, Takeover } from './contract.ts';

export async function takeOverNode(invocation: Invocation, context: VerbContext): Promise<number | undefined> {
  const { output, signal } = context;
  const client = clientFor(invocation);
  const patient = { signal, timeoutMs: 0 };
  const status = await client.call('status', {}, { signal });
  const { aid: node, name } = findNode(status, invocation.argument(0) ?? '');
  const plan = await client.call('volumes.take-over-from', { node, dryRun: true }, patient);
  const reason = `take over from ${name}`;
  const hasQuorum = (quorumMargin(status) ?? 0) >= 0;
  const onlyResumes = plan.moved.length === 0 && plan.resumed.length > 0;
  const repair = hasQuorum || onlyResumes ? undefined : await planRepair(client, status.self.name, reason, signal);
  const steps = stepsOf(plan, repair).map(printable);
  for (const each of plan.skipped) output.complain(printable(`${each.service} stays down: ${each.reason}.`));
  if (invocation.flag('dryRun')) return sayWould(context, ...(steps.length === 0 ? ['change nothing'] : steps));
  if (steps.length > 0) {
    output.note('About to:', ...steps.map((step) => `  ${step}`));
    output.note(
      printable(`Disconnect the power of ${name} first. If it has only lost its network, its services still run.`),
    );
    if (!invocation.flag('yes')) await confirm(signal);
  }
  if (repair !== undefined) await client.call('repair-quorum', { reason, plan: repair.id }, patient);
  const done = await client.call('volumes.take-over-from', { node, dryRun: false }, patient);
  output.document('node-take-over', { ...done, isQuorumRepaired: repair !== undefined });
  if (steps.length === 0) output.line(printable(`There is nothing to take over from ${name}.`));
  for (const { service, to } of done.moved) output.line(printable(`${service} starts on ${to} in about 15 seconds.`));
  for (const service of done.resumed) output.line(`${service} starts on this node.`);
  if (repair !== undefined)
    output.line(
      printable(
        `${repair.heir} is the only voter. Run \`robonet voters follow ${repair.heir}\` on each other node when it is back.`,
      ),
    );
  output.note(
    printable(
      `Switch ${name} on only where it reaches this node. If it is gone for good, run \`robonet node forget ${name}\`.`,
    ),
  );
  return done.skipped.length === 0 ? undefined : EXIT.failed;
}

async function planRepair(client: AgentClient, self: string, reason: string, signal: AbortSignal): Promise<RepairPlan> {
  if ((await client.remote()) !== undefined)
    throw refused(
      'the mesh has no quorum, and only a node itself can repair that',
      `Log in to ${self}, and run this command there.`,
    );
  const plan = await client.call('repair-quorum', { reason, plan: null }, { signal, timeoutMs: 0 });
  const newest = plan.survivors[0]?.name ?? self;
  if (newest !== plan.heir) throw refused(`${newest} has a newer log than this node`, `Run this command on ${newest}.`);
  return plan;
}

function stepsOf({ moved, resumed }: Takeover, repair: RepairPlan | undefined): readonly string[] {
  return [
    ...(repair === undefined ? [] : [`make ${repair.heir} the only voter, in place of ${repair.lost.join(', ')}`]),
    ...(repair?.stopped.map((what) => `cancel the request: ${what}`) ?? []),
    ...moved.map(
      ({ service, to, lostSince }) =>
        `move ${service} to ${to}, without the changes after ${formatTimestamp(lostSince ?? 0)}`,
    ),
    ...resumed.map((service) => `start ${service} with the data on this node`),
  ];
}

export async function recoverVolumes(invocation: Invocation, context: VerbContext): Promise<number | undefined> {
  const { output, signal } = context;
  const input = { service: invocation.argument(0), on: invocation.text('on'), dryRun: invocation.flag('dryRun') };
  if (!input.dryRun) output.note('Copying the volumes. Their old folder stays.');
  const found = await clientFor(invocation).call('volumes.recover', input, { signal, timeoutMs: 0 });
  const describe = ({ service, volumes, folder }: FoundVolumes): string =>
    printable(`the volumes of ${service} (${volumes.join(', ')}) from ${folder}`);
  const recovered = found.filter(({ skipped }) => skipped === null).map(describe);
  for (const each of found)
    if (each.skipped !== null) output.note(`Skipped ${describe(each)}: ${printable(each.skipped)}.`);
  if (input.dryRun) return sayWould(context, `recover ${recovered.join('; ') || 'nothing'}`);
  output.document('volume-recover', { found });
  output.line(`Recovered ${recovered.join('; ') || 'nothing'}.`);
  return undefined;
}
