/** Asks for an approval when a command is refused for lack of an admin's key (docs/internals/authority.md#permits). */
import { clientFor } from '#agent/cli/connection.ts';
import type { Right } from '#core/errors/lacking-rights.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable } from '#core/terminal/table.ts';
import { approved } from './approval.ts';

/** Requests the permit for a refusal's ticket, and waits for it. Throws if it is denied, or expires. */
export async function awaitPermit(
  { ticket, rights, further }: { ticket: string; rights: readonly Right[]; further: readonly Right[] },
  invocation: Invocation,
  context: VerbContext,
): Promise<void> {
  // A client of its own, because the approval is no change that the command has made.
  const client = clientFor(invocation.withEnv(invocation.env));
  const actions = new Set([...rights, ...further].map(({ action }) => action));
  context.output.note(printable(`Without an admin's key, you need an approval to ${[...actions].join(', and to ')}.`));
  const input = { ticket, further: further.map(({ action, detail }) => ({ action, detail })) };
  const { request } = await client.call('approvals.request-permit', input, { signal: context.signal });
  await approved(client, { request, value: null }, context);
}
