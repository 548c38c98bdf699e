/** `node take-over` and `volume recover`: the commands for a node that has died or was reinstalled. */
import { clientFor } from '#agent/cli/connection.ts';
import { confirm } from '#agent/features/cluster/approvals/public/run-operation.ts';
import { operate } from '#agent/features/cluster/operations/public/command.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import { sayWould } from '#core/node/command-line/say-would.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable } from '#core/terminal/table.ts';
import { type FoundVolumes, takeover as takeoverResult } from './contract.ts';
import { takeover } from './public/takeover.ts';
import { planTakeover } from './public/takeover-plan.ts';

export async function takeOverNode(invocation: Invocation, context: VerbContext): Promise<number | undefined> {
  const { output, signal } = context;
  const client = clientFor(invocation);
  const isRemote = (await client.remote()) !== undefined;
  const plan = await planTakeover(client, invocation.argument(0) ?? '', isRemote, signal);
  const { name, repair } = plan;
  const steps = plan.steps.map(printable);
  for (const each of plan.skipped) output.complain(printable(`${each.service} stays down: ${each.reason}.`));
  if (invocation.flag('dryRun')) return sayWould(context, ...(steps.length === 0 ? ['change nothing'] : steps));
  if (steps.length > 0) {
    output.note('About to:', ...steps.map((step) => `  ${step}`));
    output.note(
      printable(`Disconnect the power of ${name} first. If it has only lost its network, its services still run.`),
    );
    if (!invocation.flag('yes')) await confirm(signal);
  }
  const done = takeoverResult.parse(await operate(client, takeover, plan.input, context));
  output.document('node-take-over', { ...done, isQuorumRepaired: repair !== undefined });
  if (steps.length === 0) output.line(printable(`There is nothing to take over from ${name}.`));
  for (const { service, to } of done.moved) output.line(printable(`${service} starts on ${to} in about 15 seconds.`));
  for (const service of done.resumed) output.line(`${service} starts on this node.`);
  if (repair !== undefined)
    output.line(
      printable(
        `${repair.heir} is the only voter. Run \`robonet voters follow ${repair.heir}\` here or on each other node when it is back.`,
      ),
    );
  output.note(
    printable(
      `Switch ${name} on only where it reaches this node. If it is gone for good, run \`robonet node forget ${name}\`.`,
    ),
  );
  return done.skipped.length === 0 ? undefined : EXIT.failed;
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
