/** `robonet forge add`, `list` and `usage`. */
import { clientFor } from '#agent/cli/connection.ts';
import { runChange } from '#agent/features/cluster/changes/public/terminal.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable } from '#core/terminal/table.ts';
import { addStriker } from './public/changes.ts';
import { nameFrom, readText } from './command-input.ts';
import type { StrikerView } from './contract.ts';
import { STRIKER_COLUMNS, strikerRows, USAGE_COLUMNS, usageRow } from './tables.ts';

export function add(invocation: Invocation, context: VerbContext): Promise<number> {
  const url = serverUrl(invocation.argument(0) ?? '');
  const keyFile = invocation.text('keyFile');
  const config = {
    name: invocation.text('name') ?? nameFrom(new URL(url).host),
    url,
    key: keyFile === undefined ? undefined : readText(keyFile, 4_096).trim(),
    contextTokens: invocation.number('contextSize'),
    tokensPerSecond: invocation.number('speed'),
    slots: invocation.number('slots'),
    watts: invocation.number('watts'),
    defaults: { chat: invocation.text('model'), embedding: invocation.text('embeddingModel') },
  };
  return runChange(addStriker, { node: invocation.text('on'), config }, invocation, context, {
    document: 'striker',
    print: ({ result }) => printStrikers(result === undefined ? [] : [result], context),
  });
}

/** Returns a model server's base URL from what the user typed: `host:port`, or a URL with or without `/v1`. */
function serverUrl(typed: string): string {
  const url = URL.parse(typed.includes('://') ? typed : `http://${typed}`);
  if (url === null || !/^https?:$/.test(url.protocol) || url.username !== '' || url.password !== '')
    throw new Fault(
      ERROR_CODE.invalidCommandLine,
      'expected a URL such as http://localhost:11434, without a password',
      {
        next: 'Give a key with --key-file.',
      },
    );
  return url.origin + (url.pathname.replace(/(?:\/chat\/completions)?\/*$/, '') || '/v1');
}

export async function list(invocation: Invocation, context: VerbContext): Promise<undefined> {
  const { output, signal } = context;
  const listed = await clientFor(invocation).call('forge.list', {}, { signal });
  output.document('strikers', listed);
  if (listed.strikers.length > 0) printStrikers(listed.strikers, context);
  else output.note('No strikers. Add one with `robonet forge add URL` or `robonet forge serve MODEL.gguf`.');
  if (listed.unreachable.length > 0) output.note(printable(`Unreachable: ${listed.unreachable.join(', ')}`));
  return undefined;
}

export function printStrikers(strikers: readonly StrikerView[], context: VerbContext): void {
  printTable(STRIKER_COLUMNS, strikers.flatMap(strikerRows), context);
  context.output.line(
    ...strikers.flatMap(({ name, node, notes }) => notes.map((note) => printable(`${name} on ${node}: ${note}`))),
  );
}

export async function usage(invocation: Invocation, context: VerbContext): Promise<number> {
  const { output, signal } = context;
  const report = await clientFor(invocation).call('forge.usage', { days: invocation.number('days') }, { signal });
  output.document('forge-usage', report);
  if (report.rows.length > 0) printTable(USAGE_COLUMNS, report.rows.map(usageRow), context);
  else output.note('No requests in this time.');
  if (report.unreachable.length === 0) return EXIT.ok;
  output.complain(printable(`Requests made at ${report.unreachable.join(', ')} are missing: no answer.`));
  return EXIT.partlyFailed;
}

function printTable(columns: readonly string[], rows: readonly (readonly string[])[], { output }: VerbContext): void {
  const headings = columns.map((column) => ({ heading: column.toUpperCase() }));
  output.table(
    headings,
    rows.map((row) => row.map((cell) => printable(cell))),
  );
}
