/** Restores volumes from a backup, by importing their archives. */
import { clientFor } from '#agent/cli/connection.ts';
import { errors } from '#agent/lib/objects/errors.ts';
import { localFault, patient, rethrowLocal, type TransferReport } from '#agent/lib/objects/transfer.ts';
import { withProgress } from '#agent/lib/volumes/archive.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { sayWould } from '#core/node/command-line/say-would.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable } from '#core/terminal/table.ts';
import type { BackupFolder } from './backup-folder.ts';
import type { Entry } from './generations.ts';
import { chooseGeneration, openBackup } from './open-backup.ts';
import { LOCAL, referenceOf, volumesOfMesh } from './volume-backup.ts';

interface Outcome {
  /** In a dry run, those that would be. */
  readonly restored: string[];
  readonly failed: TransferReport['failed'];
}

/** `store restore --from FOLDER --volume NAME`, which replaces the present contents. */
export async function restoreNamedVolumes(invocation: Invocation, context: VerbContext): Promise<number> {
  const { output } = context;
  const wanted = invocation.text('volume') ?? '';
  const path = invocation.text('from');
  if (path === undefined || invocation.argument(0) !== undefined)
    throw new Fault('RN-CLI-001', '--volume needs --from FOLDER, and no name of an object');
  const folder = (await openBackup(path, invocation, context)).volumes();
  const next = `See \`robonet store backups ${path}\`.`;
  if ((await folder.numbers()).length === 0)
    throw new Fault(errors['RN-OBJECT-001'], `${path} holds no volumes`, { next });
  const { archives, failed } = await archivesIn(folder, invocation.number('generation'), invocation.number('asOf'));
  const chosen = [...archives].filter(([name]) => name === wanted || name.startsWith(`${wanted}/`));
  if (chosen.length === 0)
    throw new Fault(
      errors['RN-OBJECT-001'],
      printable(`that generation has no volume "${wanted}"; it has ${[...archives.keys()].join(', ') || 'none'}`),
      {
        next,
      },
    );
  const { volumes } = await volumesOfMesh(clientFor(invocation), context);
  if (chosen.length > 1 && volumes.some(({ service, isInUse }) => service === wanted && isInUse))
    throw new Fault('RN-CLI-001', `${wanted} would start between the restores of its volumes`, {
      next: `Run \`robonet service update ${wanted} --replicas 0\` first.`,
    });
  const outcome = await importAll(invocation, context, folder, chosen, failed);
  if (invocation.flag('dryRun'))
    sayWould(
      context,
      ...outcome.restored.map((name) => `restore volume ${name}`),
      ...failed.map(({ name, error }) => `fail to restore ${name}: ${error}`),
    );
  else {
    output.document('store-transfer', { done: [], unchanged: [], failed, volumes: outcome.restored });
    if (!output.json) for (const { name, error } of failed) output.complain(printable(`failed: ${name}: ${error}`));
  }
  return failed.length > 0 ? EXIT.partlyFailed : EXIT.ok;
}

/** The part of a whole restore. It replaces no volume. */
export async function restoreAbsentVolumes(
  invocation: Invocation,
  context: VerbContext,
  backup: BackupFolder,
  asOf: number | undefined,
): Promise<Outcome> {
  const folder = backup.volumes();
  if ((await folder.numbers()).length === 0) return { restored: [], failed: [] };
  try {
    const { archives, failed } = await archivesIn(folder, undefined, asOf);
    const existing = (await volumesOfMesh(clientFor(invocation), context)).volumes
      .map(referenceOf)
      .filter((name) => archives.has(name));
    for (const name of existing)
      context.output.note(
        printable(`volume ${name} exists and was not restored; to replace its contents, add --volume ${name}`),
      );
    const absent = [...archives].filter(([name]) => !existing.includes(name));
    return await importAll(invocation, context, folder, absent, failed);
  } catch (error) {
    context.signal.throwIfAborted();
    return { restored: [], failed: [{ name: 'volumes', error: messageOf(error) }] };
  }
}

async function archivesIn(
  folder: BackupFolder,
  number: number | undefined,
  asOf: number | undefined,
): Promise<Pick<Outcome, 'failed'> & { archives: Map<string, Entry[]> }> {
  const { generation, skipped } = await chooseGeneration(folder, number, asOf).catch(rethrowLocal);
  const failed = skipped.map((each) => ({
    name: `generation ${each.number} of volumes`,
    error: `${each.why}; generation ${generation.number} was used instead`,
  }));
  return { archives: Map.groupBy(generation.entries, ({ name }) => name), failed };
}

async function importAll(
  invocation: Invocation,
  context: VerbContext,
  folder: BackupFolder,
  archives: readonly (readonly [string, readonly Entry[]])[],
  failed: Outcome['failed'],
): Promise<Outcome> {
  const client = clientFor(invocation);
  const dryRun = invocation.flag('dryRun');
  const restored: string[] = [];
  for (const [volume, entries] of archives) {
    const input = { volume, on: invocation.text('on'), isLocal: entries[0]?.etag === LOCAL };
    try {
      await client.call('volumes.import', { ...input, dryRun: true }, patient(context));
      // An import stops the service, so damage must show before it.
      for (const entry of entries) await Array.fromAsync(folder.read(entry));
      if (!dryRun) {
        const body = withProgress(contentOf(folder, entries), context, { bytes: 0 });
        const { node, undo } = await client.call('volumes.import', input, { ...patient(context), body });
        const earlier =
          undo === null ? '' : `; its earlier contents are in ${undo.startsWith('/') ? '' : 'snapshot '}${undo}`;
        context.output.line(printable(`restored volume ${volume} on ${node}${earlier}`));
      }
      restored.push(volume);
    } catch (error) {
      context.signal.throwIfAborted();
      failed.push({ name: `volume ${volume}`, error: messageOf(localFault(error)) });
    }
  }
  return { restored, failed };
}

async function* contentOf(folder: BackupFolder, entries: readonly Entry[]): AsyncGenerator<Uint8Array> {
  for (const entry of entries) yield* folder.read(entry);
}
