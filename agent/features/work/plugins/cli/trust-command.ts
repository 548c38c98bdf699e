/** `robonet plugin authors`, `trust` and `revoke`. */
import { clientFor } from '#agent/cli/connection.ts';
import { runChange, type TerminalOptions } from '#agent/features/cluster/changes/public/terminal.ts';
import type { Api, OutputOf } from '#agent/platform/contract/contract.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable } from '#core/terminal/table.ts';
import { revokeAuthor, trustAuthor } from '../public/changes.ts';

type Authors = OutputOf<Api['plugins.authors']>;

const OPTIONS: TerminalOptions<unknown, { readonly authors: Authors }> = {
  asks: 'always',
  document: 'plugin-authors',
  print: ({ result }, context) => printAuthors(result?.authors ?? [], context),
};

export async function listAuthors(invocation: Invocation, context: VerbContext): Promise<undefined> {
  const authors = await clientFor(invocation).call('plugins.authors', {}, { signal: context.signal });
  context.output.document('plugin-authors', { authors });
  printAuthors(authors, context);
  return undefined;
}

export function trust(invocation: Invocation, context: VerbContext): Promise<number> {
  const [name = '', key = ''] = invocation.arguments;
  return runChange(trustAuthor, { name, key, reason: invocation.text('reason') }, invocation, context, OPTIONS);
}

export function revoke(invocation: Invocation, context: VerbContext): Promise<number> {
  const input = { author: invocation.argument(0) ?? '', reason: invocation.text('reason') };
  return runChange(revokeAuthor, input, invocation, context, OPTIONS);
}

function printAuthors(authors: Authors, { output }: VerbContext): void {
  const rows = authors.map(({ name, status, key }) => [
    printable(name),
    status === 'pinned' ? 'trusted' : status,
    printable(key),
  ]);
  output.table(['AUTHOR', 'STATUS', 'KEY'], rows);
}
