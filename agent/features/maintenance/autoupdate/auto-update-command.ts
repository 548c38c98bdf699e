/** `robonet auto-update`. */
import { clientFor } from '#agent/cli/connection.ts';
import { runChange } from '#agent/features/cluster/changes/public/terminal.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { systemTimeZone } from '#core/node/time-zone.ts';
import { printable } from '#core/terminal/table.ts';
import { scheduleApp as appChange, scheduleNodes as nodesChange, timeOf } from './public/changes.ts';

type Exit = Promise<number | undefined>;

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
  return runChange(appChange, { ...own, ...sharedInput(invocation) }, invocation, context, optionsOf(invocation));
}

export function scheduleNodes(invocation: Invocation, context: VerbContext): Exit {
  const on = [...invocation.texts('on')];
  const reboots = invocation.text('reboots');
  const own = {
    on: on.length > 0 || invocation.flag('all') ? on : undefined,
    mayReboot: reboots === undefined ? undefined : reboots === 'needed',
  };
  return runChange(nodesChange, { ...own, ...sharedInput(invocation) }, invocation, context, optionsOf(invocation));
}

interface SharedInput {
  readonly isOff: boolean;
  readonly now: boolean;
  readonly cron: string | undefined;
  readonly timezone: string;
  readonly reason: string | undefined;
}

function sharedInput(invocation: Invocation): SharedInput {
  return {
    isOff: invocation.flag('off'),
    now: invocation.flag('now'),
    cron: invocation.text('cron'),
    timezone: systemTimeZone(),
    reason: invocation.text('reason'),
  };
}

/**
 * Returns the options for `runChange`. Setting a schedule always needs confirmation, and ending a schedule needs none.
 */
function optionsOf(invocation: Invocation): { readonly asks?: 'always'; readonly document: string } {
  return { document: 'auto-update', ...(!invocation.flag('off') && { asks: 'always' }) };
}
