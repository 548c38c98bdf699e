/** Implements `store rm`. */
import type { AgentClient } from '#agent/api/client.ts';
import { clientFor } from '#agent/cli/connection.ts';
import { approved } from '#agent/features/cluster/approvals/public/approval.ts';
import { currentAdmin } from '#agent/features/cluster/approvals/public/signing.ts';
import { runLocalChange } from '#agent/features/cluster/changes/public/terminal.ts';
import { counted } from '#agent/platform/contract/answers.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable } from '#core/terminal/table.ts';
import { forEachLimited } from '#agent/platform/control/concurrency.ts';
import { quoteWord } from '#core/terminal/quoting.ts';
import { errors, notFound } from './public/errors.ts';
import { asFolder, latestUnder } from './public/names.ts';
import { patient } from './public/transfer.ts';
import { checkMayChange } from './reserved-check.ts';

const DELETIONS_AT_ONCE = 16;

export function remove(invocation: Invocation, context: VerbContext): Promise<number> {
  const verb = invocation.flag('purge') ? 'purge all versions of' : 'delete';
  return runLocalChange(
    {
      method: 'objects.remove',
      plan: async () => ({ steps: (await namesToRemove(invocation, context)).map((name) => `${verb} ${name}`) }),
      run: async () => removeAll(await namesToRemove(invocation, context), invocation, context),
    },
    invocation,
    context,
  );
}

async function namesToRemove(invocation: Invocation, { signal }: VerbContext): Promise<string[]> {
  const typed = invocation.argument(0) ?? '';
  const purge = invocation.flag('purge');
  const isRecursive = invocation.flag('recursive');
  if (typed === '') throw new Fault(ERROR_CODE.invalidCommandLine, 'the name is empty');
  const found = (await latestUnder(clientFor(invocation), typed, signal)).flatMap(({ name, deleted }) =>
    purge || !deleted ? [name] : [],
  );
  const inFolder = found.filter((name) => name.startsWith(asFolder(typed)));
  const names = [...new Set([...found.filter((name) => name === typed), ...(isRecursive ? inFolder : [])])];
  if (names.length === 0 && inFolder.length > 0)
    throw new Fault(
      errors.invalidFileStoreRequest,
      `"${typed}" is a folder with ${counted(inFolder.length, 'object')}`,
      {
        next: 'Add -r to delete all of them.',
      },
    );
  if (names.length === 0) throw notFound(typed);
  await checkMayChange(clientFor(invocation), names, signal);
  return names;
}

async function removeAll(names: readonly string[], invocation: Invocation, context: VerbContext): Promise<undefined> {
  const { output } = context;
  const client = clientFor(invocation);
  const typed = invocation.argument(0) ?? '';
  const purge = invocation.flag('purge');
  const acceptRisk = invocation.flag('acceptRisk');
  const isRecursive = invocation.flag('recursive');
  const what = names.length === 1 ? names.join() : counted(names.length, 'object');
  let freeing: string | undefined;
  await forEachLimited(names, DELETIONS_AT_ONCE, async (name) => {
    ({ freeing } = await client.call('objects.remove', { name, purge, acceptRisk }, patient(context)));
  });
  const held =
    freeing !== undefined &&
    freeing !== 'automatic' &&
    !(await freeAsAdmin(client, { name: typed, isRecursive }, freeing === 'signed', context));
  output.document('store-remove', { removed: names, ...(purge && { held }) });
  const again = `${isRecursive ? '-r ' : ''}${quoteWord(typed)}`;
  output.line(printable(`${purge ? 'purged' : 'deleted'} ${what}`));
  if (!purge) output.note(printable(`undo it with \`robonet store restore ${again}\``));
  if (held)
    output.note(
      printable(
        `the holders keep the data for the grace period; an admin can run \`robonet store restore ${again}\`, or \`robonet store prune --purged ${quoteWord(typed)}\``,
      ),
    );
}

/**
 * Requests that purged versions be freed at once, and returns whether the voters approved. The purge stands either way.
 * A key with a passphrase is used only at a terminal.
 */
async function freeAsAdmin(
  client: AgentClient,
  scope: { name: string; isRecursive: boolean },
  isSigned: boolean,
  context: VerbContext,
): Promise<boolean> {
  if (!isSigned && (!process.stdin.isTTY || (await currentAdmin(client, context)) === null)) return false;
  try {
    const { request } = await client.call('objects.free', { what: 'purged', ...scope }, patient(context));
    return await approved(client, { request, value: true }, context);
  } catch (error) {
    if (!isFault(error) || context.signal.aborted) throw error;
    context.output.note(printable(`the space was not freed: ${error.message}`));
    return false;
  }
}
