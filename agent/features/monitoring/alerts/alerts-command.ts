/** `robonet alerts`. */
import { clientFor } from '#agent/cli/connection.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import { formatTimestamp } from '#core/node/command-line/timestamp.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { formatRelative } from '#core/terminal/duration.ts';
import { printable, renderTable } from '#core/terminal/table.ts';
import type { AlertView } from './contract.ts';
import { scopeOf } from './public/changes.ts';
import { stateOf } from './state-words.ts';

export async function showAlerts(invocation: Invocation, { output, signal }: VerbContext): Promise<undefined> {
  const client = clientFor(invocation);
  if (invocation.flag('follow')) {
    for await (const alert of client.stream('alerts.watch', {}, { signal })) {
      output.document('alert', alert);
      output.line(`${formatTimestamp(systemClock.wall())}  ${alert.id}  ${stateOf(alert)}  ${describe(alert)}`);
    }
    return undefined;
  }
  const { alerts, silences } = await client.call('alerts.list', { all: invocation.flag('all') }, { signal });
  output.document('alerts', { alerts, silences });
  const rows = alerts.map((alert) => [
    alert.id,
    printable(alert.rule),
    alert.severity,
    stateOf(alert),
    formatRelative(alert.startedAt, systemClock.wall()),
    describe(alert),
  ]);
  const columns = ['ID', 'RULE', 'SEVERITY', 'STATE', 'STARTED', 'SUMMARY'];
  output.line(...(rows.length === 0 ? ['No alerts are firing.'] : renderTable(columns, rows, output.palette.dim)));
  output.line(...silences.map((each) => printable(`Silence ${each.id}: ${scopeOf(each)}`)));
  if (output.json) return undefined;
  const { receivers, suspended } = await client.call('alerts.rules', {}, { signal });
  if (receivers.length === 0)
    output.note('Alerts are not sent anywhere yet. To add a receiver, see `robonet alerts apply --help`.');
  else if (suspended !== undefined)
    output.note(printable(`Alerts are not sent: ${suspended}. See \`robonet alerts rules\`.`));
  return undefined;
}

function describe({ plain, summary }: AlertView): string {
  return printable(plain === undefined ? summary : `${plain.headline} ${summary}`);
}
