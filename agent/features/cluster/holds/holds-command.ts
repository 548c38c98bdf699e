/** `robonet node holds`. */
import { clientFor } from '#agent/cli/connection.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable } from '#core/terminal/table.ts';
import { describeNode } from './public/describe.ts';

export async function show(invocation: Invocation, { output, signal }: VerbContext): Promise<undefined> {
  const nodes = await clientFor(invocation).call('holds.list', {}, { signal });
  output.document('node-holds', { nodes });
  const lines = nodes.flatMap(describeNode);
  if (lines.length === 0) output.line('No program keeps a hold, and no node has a weekly window.');
  for (const line of lines) output.line(printable(line));
  return undefined;
}
