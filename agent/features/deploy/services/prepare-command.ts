/** `node prepare`: gives a node what the existing services need, with one approval. */
import { clientFor } from '#agent/cli/connection.ts';
import { runOperation } from '#agent/features/cluster/approvals/public/run-operation.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import { sayWould } from '#core/node/command-line/say-would.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable } from '#core/terminal/table.ts';
import { preparationRequests, requireReaders } from './public/preparation-requests.ts';

export async function prepareNode(invocation: Invocation, context: VerbContext): Promise<undefined> {
  const { output, signal } = context;
  const query = { node: invocation.argument(0) ?? '', appsOnly: invocation.flag('appsOnly') };
  const needs = await clientFor(invocation).call('services.node-needs', query, { signal });
  const { name } = needs;
  requireReaders(needs);
  const requests = preparationRequests(needs);
  for (const { operation, what } of requests) await runOperation(invocation, context, { ...operation, what });
  if (invocation.flag('dryRun')) return requests.length === 0 ? sayWould(context, 'change nothing') : undefined;
  output.document('node-prepared', needs);
  output.line(
    printable(
      requests.length === 0
        ? `Nothing to add on ${name}.`
        : `${name} is prepared. Images and copies of volumes follow by themselves.`,
    ),
  );
  output.note('`robonet status` shows which failures each service survives.');
  return undefined;
}
