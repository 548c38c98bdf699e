/** `robonet auto-update`. */
import { clientFor } from '#agent/cli/connection.ts';
import { approved } from '#agent/features/cluster/approvals/public/approval.ts';
import { confirm } from '#agent/features/cluster/approvals/public/run-operation.ts';
import type { Api, ParsedInputOf } from '#agent/platform/contract/contract.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import { sayWould } from '#core/node/command-line/say-would.ts';
import { formatTimestamp } from '#core/node/command-line/timestamp.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { systemTimeZone } from '#core/node/time-zone.ts';
import { printable } from '#core/terminal/table.ts';
import { runResult, type Scheduled } from './contract.ts';
import { stopped } from './errors.ts';

type Exit = Promise<number | undefined>;
type Shared = Omit<ParsedInputOf<Api['autoupdate.schedule-nodes']>, 'mayReboot' | 'on'>;

const timeOf = (at: number | null): string => (at === null ? 'never' : formatTimestamp(at));

export async function listSchedules(invocation: Invocation, { output, signal }: VerbContext): Exit {
  const { apps, nodes } = await clientFor(invocation).call('autoupdate.list', {}, { signal });
  output.document('auto-update-list', { apps, nodes });
  const lines = apps.flatMap(({ name, schedule, nextAt, checkedAt, available, last }) => [
    `app ${name}: ${schedule}; last checked ${timeOf(checkedAt)}, next ${timeOf(nextAt)}`,
    ...(last === null ? [] : [`  ${timeOf(last.at)}: ${last.text}`]),
    ...available.map(({ image, since }) => `  not installed: ${image} of ${timeOf(since)}`),
  ]);
  if (nodes !== null) {
    lines.push(`nodes: ${nodes.schedule}; next ${timeOf(nodes.nextAt)}`);
    for (const { node, last } of nodes.progress)
      lines.push(
        last === null
          ? `  ${node}: no update is known`
          : `  ${node}: ${last.phase} (${timeOf(last.at)}) ${last.text}`.trimEnd(),
      );
  }
  if (lines.length === 0) output.note('Nothing is updated unattended. See `robonet auto-update --help`.');
  output.line(...lines.map((line) => printable(line)));
  return undefined;
}

export function scheduleApp(invocation: Invocation, context: VerbContext): Exit {
  const own = { name: invocation.argument(0) ?? '', minAgeMs: invocation.number('minAge') };
  return schedule(invocation, context, (shared) =>
    clientFor(invocation).call('autoupdate.schedule-app', { ...own, ...shared }, { signal: context.signal }),
  );
}

export function scheduleNodes(invocation: Invocation, context: VerbContext): Exit {
  const on = [...invocation.texts('on')];
  const reboots = invocation.text('reboots');
  const own = {
    on: on.length > 0 || invocation.flag('all') ? on : undefined,
    mayReboot: reboots === undefined ? undefined : reboots === 'needed',
  };
  return schedule(invocation, context, (shared) =>
    clientFor(invocation).call('autoupdate.schedule-nodes', { ...own, ...shared }, { signal: context.signal }),
  );
}

async function schedule(
  invocation: Invocation,
  context: VerbContext,
  send: (shared: Shared) => Promise<Scheduled>,
): Exit {
  const { output, signal } = context;
  const input = {
    isOff: invocation.flag('off'),
    cron: invocation.text('cron'),
    timezone: systemTimeZone(),
    reason: invocation.text('reason'),
  };
  const { description, warnings } = await send({ ...input, dryRun: true });
  for (const warning of warnings) output.note(printable(warning));
  if (!input.isOff && (await clientFor(invocation).call('alerts.rules', {}, { signal })).receivers.length === 0)
    output.note('Alerts have no receiver, so nobody is notified of the results. See `robonet alerts apply --help`.');
  const what = printable(`${description}${invocation.flag('now') ? ', starting now' : ''}`);
  if (invocation.flag('dryRun')) return sayWould(context, what);
  output.note(`About to ${what}.`);
  if (!input.isOff && !invocation.flag('yes')) await confirm(signal);
  const { request, ...saved } = await send({ ...input, dryRun: false });
  await approved(clientFor(invocation), { request, value: null }, context);
  output.line(input.isOff ? 'It has no schedule now.' : `The next scheduled run is at ${timeOf(saved.nextAt)}.`);
  const result = invocation.flag('now') ? await runNow(invocation, context, saved.workflow) : null;
  output.document('auto-update', { ...saved, result });
  if (result !== null) output.line(printable(`${result}.`));
  return undefined;
}

async function runNow(invocation: Invocation, { output, signal }: VerbContext, workflow: string): Promise<string> {
  const client = clientFor(invocation);
  const { id } = await client.call('workflows.run', { workflow }, { signal });
  output.note('Updating. It continues if this command ends; `robonet auto-update list` shows its state.');
  const views = await Array.fromAsync(client.stream('workflows.watch', { run: id, endOnly: true }, { signal }));
  const step = views.at(-1)?.steps[0];
  if (step?.state !== 'succeeded') throw stopped(step?.note ?? `see \`robonet workflow show ${workflow}\``);
  const { text, isUndone = false } = runResult.parse(step.output);
  if (isUndone) throw stopped(text);
  return text;
}
