/** `robonet operations`. */
import { clientFor } from '#agent/cli/connection.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { EXIT, type ExitCode } from '#core/errors/exit-codes.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { formatRelative } from '#core/terminal/duration.ts';
import { printable } from '#core/terminal/table.ts';
import { detailText, stateText } from './public/describe.ts';
import { findOperation } from './public/client.ts';
import { awaitOutcome } from './public/command.ts';

export async function listOperations(invocation: Invocation, { output, signal }: VerbContext): Promise<undefined> {
  const client = clientFor(invocation);
  const operations = await client.call('operations.list', {}, { signal });
  output.document('operations', { operations });
  const rows = operations.map((each) => [
    each.id,
    each.title,
    stateText(each),
    formatRelative(each.startedAt, systemClock.wall()),
    each.author,
    each.nodeName,
    detailText(each),
  ]);
  const columns = ['ID', 'OPERATION', 'STATE', 'STARTED', 'BY', 'NODE', 'DETAIL'];
  if (rows.length === 0) output.note('No operation has run lately.');
  else
    output.table(
      columns,
      rows.map((row) => row.map(printable)),
    );
  const { nodes } = await client.call('status', {}, { signal });
  const offline = nodes.filter(({ self, liveness }) => !self && liveness !== 'up').map(({ name }) => name);
  if (offline.length > 0)
    output.note(printable(`Not listed: the deployments and backups of ${offline.join(', ')}, which cannot be asked.`));
  return undefined;
}

export async function follow(invocation: Invocation, context: VerbContext): Promise<ExitCode> {
  const { output } = context;
  const client = clientFor(invocation);
  const found = await findOperation(client, invocation.argument(0) ?? '', context.signal);
  const { message, skipped, result } = await awaitOutcome(client, found, context);
  output.document('operation', result);
  output.line(printable(message));
  output.note(...skipped.map(printable));
  return skipped.length === 0 ? EXIT.ok : EXIT.partlyFailed;
}
