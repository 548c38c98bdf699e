/** `robonet events`. */
import { clientFor } from '#agent/cli/connection.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { Output } from '#core/node/command-line/output.ts';
import { formatTimestamp } from '#core/node/command-line/timestamp.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { pad, printable } from '#core/terminal/table.ts';
import type { EventRecord } from '#mesh/node/state/views.ts';

export async function showEvents(invocation: Invocation, { output, signal }: VerbContext): Promise<undefined> {
  const client = clientFor(invocation);
  const limit = invocation.number('limit') ?? 50;
  const print = (event: EventRecord): void => {
    output.document('event', event);
    output.line(eventLine(event, output));
  };
  if (invocation.flag('follow')) await client.follow(limit, print, signal);
  else for (const event of (await client.call('events', { limit }, { signal })).toReversed()) print(event);
  return undefined;
}

function eventLine(event: EventRecord, output: Output): string {
  const paint = output.palette;
  const colour =
    event.severity === 'critical'
      ? paint.bad
      : event.severity === 'warning'
        ? paint.warn
        : (text: string): string => text;
  const source = event.source === null ? '' : paint.dim(` (${event.source})`);
  return `${formatTimestamp(event.at)}  ${colour(pad(event.code, 22))}  ${printable(event.text)}${source}`;
}
