/** `store rm` and `store restore`. */
import type { AgentClient } from '#agent/api/client.ts';
import { clientFor } from '#agent/cli/connection.ts';
import { approved } from '#agent/lib/approvals/approval.ts';
import { currentAdmin } from '#agent/lib/approvals/signing.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import { sayWould } from '#core/node/command-line/say-would.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable } from '#core/terminal/table.ts';
import { forEachLimited } from '#agent/platform/control/concurrency.ts';
import { errors, notFound } from './engine/errors.ts';
import { counted } from './wording.ts';
import { asFolder, latestUnder } from './names.ts';
import { finish, finishDryRun, patient, requireCopy, transfer } from './transfer.ts';

const DELETIONS_AT_ONCE = 16;

export async function remove(invocation: Invocation, context: VerbContext): Promise<undefined> {
  const { output, signal } = context;
  const client = clientFor(invocation);
  const typed = invocation.argument(0) ?? '';
  const purge = invocation.flag('purge');
  const acceptRisk = invocation.flag('acceptRisk');
  const isRecursive = invocation.flag('recursive');
  if (typed === '') throw new Fault('RN-CLI-001', 'the name is empty');
  const found = (await latestUnder(client, typed, signal)).flatMap(({ name, deleted }) =>
    purge || !deleted ? [name] : [],
  );
  const inFolder = found.filter((name) => name.startsWith(asFolder(typed)));
  const names = [...new Set([...found.filter((name) => name === typed), ...(isRecursive ? inFolder : [])])];
  if (names.length === 0 && inFolder.length > 0)
    throw new Fault(errors['RN-OBJECT-005'], `"${typed}" is a folder with ${counted(inFolder.length, 'object')}`, {
      next: 'Add -r to delete all of them.',
    });
  if (names.length === 0) throw notFound(typed);
  const what = names.length === 1 ? names.join() : counted(names.length, 'object');
  if (invocation.flag('dryRun'))
    return sayWould(
      context,
      names.map((name) => `${purge ? 'purge all versions of' : 'delete'} ${name}`),
    );
  let freeing: string | undefined;
  await forEachLimited(names, DELETIONS_AT_ONCE, async (name) => {
    ({ freeing } = await client.call('objects.remove', { name, purge, acceptRisk }, patient(context)));
  });
  const held =
    freeing !== undefined &&
    freeing !== 'automatic' &&
    !(await freeAsAdmin(client, { name: typed, isRecursive }, freeing === 'signed', context));
  output.document('store-remove', { removed: names, ...(purge && { held }) });
  const again = `${isRecursive ? '-r ' : ''}${typed}`;
  output.line(printable(`${purge ? 'purged' : 'deleted'} ${what}`));
  if (!purge) output.note(printable(`undo it with \`robonet store restore ${again}\``));
  if (held)
    output.note(
      printable(
        `the holders keep the data for the grace period; an admin can run \`robonet store restore ${again}\`, or \`robonet store prune --purged ${typed}\``,
      ),
    );
}

/** Returns whether the voters approved. The purge stands either way. A key with a passphrase is used only at a terminal. */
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

/** The deleted objects in a folder, and the purged ones that have not been stored again. */
async function goneFrom(
  client: AgentClient,
  folder: string,
  context: VerbContext,
): Promise<{ readonly name: string; readonly size: number }[]> {
  const latest = await latestUnder(client, folder, context.signal);
  const known = new Set(latest.map(({ name }) => name));
  const gone = latest.filter(({ deleted }) => deleted);
  try {
    for await (const { object } of client.stream('objects.purged', { prefix: folder }, patient(context)))
      if (!known.has(object.name) && known.add(object.name)) gone.push(object);
  } catch (error) {
    // An older agent lacks the method.
    if (!isFault(error, 'RN-AGENT-008')) throw error;
  }
  return gone;
}

export async function restore(invocation: Invocation, context: VerbContext): Promise<number | undefined> {
  const client = clientFor(invocation);
  const typed = invocation.argument(0);
  const isRecursive = invocation.flag('recursive');
  const input = {
    version: invocation.text('versionId'),
    acceptRisk: invocation.flag('acceptRisk'),
    dryRun: invocation.flag('dryRun'),
  };
  if (typed === undefined)
    throw new Fault('RN-CLI-001', 'say what to restore', { next: 'Name an object, or a backup with --from FOLDER.' });
  if (isRecursive && input.version !== undefined)
    throw new Fault('RN-CLI-001', '--version-id names a version of one object, so it cannot be used with -r');
  const items = isRecursive ? await goneFrom(client, asFolder(typed), context) : [{ name: typed, size: 0 }];
  if (items.length === 0) throw new Fault(errors['RN-OBJECT-001'], `there are no deleted objects in "${typed}"`);
  const report = await transfer(context, items, !isRecursive, async ({ name }) => {
    const { from, object } = await client.call('objects.restore', { name, ...input }, patient(context));
    if (object === null) requireCopy(from);
    return object ?? from;
  });
  if (!input.dryRun) return finish(context, report, 'restored');
  const would = report.done.map(({ name, version }) => `restore version ${version} of ${name}`);
  return finishDryRun(context, would, 'restore', report.failed);
}
