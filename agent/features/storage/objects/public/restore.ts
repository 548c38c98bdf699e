import type { AgentClient } from '#agent/api/client.ts';
import { clientFor } from '#agent/cli/connection.ts';
import { runLocalChange } from '#agent/features/cluster/changes/public/terminal.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { errors } from './errors.ts';
import { asFolder, latestUnder } from './names.ts';
import type { ObjectInfo } from './object-info.ts';
import { patient, requireCopy, transfer, type TransferReport } from './transfer.ts';
import { finish, transferPlan } from './transfer-output.ts';

/** The deleted objects in a folder, and the purged ones that have not been stored again. */
async function goneFrom(
  client: AgentClient,
  folder: string,
  context: VerbContext,
): Promise<{ readonly name: string; readonly size: number }[]> {
  const latest = await latestUnder(client, folder, context.signal);
  const known = new Set(latest.map(({ name }) => name));
  const gone = latest.filter(({ deleted }) => deleted);
  for await (const { object } of client.stream('objects.purged', { prefix: folder }, patient(context)))
    if (!known.has(object.name) && known.add(object.name)) gone.push(object);
  return gone;
}

export async function restore(invocation: Invocation, context: VerbContext): Promise<number> {
  const client = clientFor(invocation);
  const typed = invocation.argument(0);
  const isRecursive = invocation.flag('recursive');
  const input = { version: invocation.text('versionId'), acceptRisk: invocation.flag('acceptRisk') };
  if (typed === undefined)
    throw new Fault(ERROR_CODE.invalidCommandLine, 'say what to restore', {
      next: 'Name a stored file or folder. To restore from a backup, run `robonet backup restore`.',
    });
  if (isRecursive && input.version !== undefined)
    throw new Fault(
      ERROR_CODE.invalidCommandLine,
      '--version-id names a version of one object, so it cannot be used with -r',
    );
  const forEachName = async (work: (name: string) => Promise<ObjectInfo>): Promise<TransferReport> => {
    const items = isRecursive ? await goneFrom(client, asFolder(typed), context) : [{ name: typed, size: 0 }];
    if (items.length === 0) throw new Fault(errors.storedFileNotFound, `there are no deleted objects in "${typed}"`);
    return transfer(context, items, !isRecursive, ({ name }) => work(name));
  };
  return runLocalChange(
    {
      method: 'objects.restore',
      async plan() {
        const { done, failed } = await forEachName(async (name) => {
          const { from } = await client.call('objects.restore', { name, ...input, dryRun: true }, patient(context));
          requireCopy(from);
          return from;
        });
        return transferPlan(
          done.map(({ name, version }) => `restore version ${version} of ${name}`),
          'restore',
          failed,
        );
      },
      async run() {
        const report = await forEachName(async (name) => {
          const { from, object } = await client.call('objects.restore', { name, ...input }, patient(context));
          return object ?? from;
        });
        return finish(context, report, 'restored');
      },
    },
    invocation,
    context,
  );
}
