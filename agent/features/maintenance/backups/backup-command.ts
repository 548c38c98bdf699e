/** `store backup` to a folder on this computer. */
import { mkdir } from 'node:fs/promises';
import { hostname } from 'node:os';
import { resolve } from 'node:path';
import type { AgentClient } from '#agent/api/client.ts';
import { clientFor } from '#agent/cli/connection.ts';
import { errors as objectErrors } from '#agent/lib/objects/errors.ts';
import { StoreKey } from '#agent/lib/objects/store-key.ts';
import { finish, patient } from '#agent/lib/objects/transfer.ts';
import { counted } from '#agent/lib/objects/wording.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import { collectBuffersEarly } from '#core/node/buffer-collection.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { sayWould } from '#core/node/command-line/say-would.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { formatBytes } from '#core/terminal/size.ts';
import { printable } from '#core/terminal/table.ts';
import { BackupFolder } from './backup-folder.ts';
import type { Failure, Outcome, Place } from './contract.ts';
import { diskFault, locate, lockFolder, readFstab, whyUnmounted } from './disk.ts';
import { errors } from './errors.ts';
import { totalBytes } from './generations.ts';
import { refuseRemoteAddress } from './remote-address.ts';
import { findingOf, shellWord } from './report.ts';
import { BackupRun, type RunResult } from './run-backup.ts';
import { referenceOf, VolumeBackup, volumesOfMesh } from './volume-backup.ts';

export async function backup(invocation: Invocation, context: VerbContext): Promise<number | undefined> {
  const client = clientFor(invocation);
  const typed = invocation.argument(0) ?? '';
  if (typed === '')
    throw new Fault('RN-CLI-001', 'the folder is empty', { next: 'Name a folder, such as /mnt/usb/backup.' });
  refuseRemoteAddress(typed);
  const place = await placeOf(client, typed);
  const record = async (outcome: Outcome): Promise<boolean> =>
    client.call('backups.record', { ...place, outcome }).then(
      () => true,
      (error: unknown) => {
        if (isFault(error, 'RN-AGENT-008')) return true;
        context.output.note(printable(`\`robonet status\` will not show this run: ${messageOf(error)}`));
        return false;
      },
    );
  try {
    return await backUpTo(place, invocation, context, record);
  } catch (cause) {
    const error = diskFault(cause, typed);
    if (
      !invocation.flag('dryRun') &&
      !context.signal.aborted &&
      !isFault(error, 'RN-BACKUP-003') &&
      !isFault(error, 'RN-AGENT-001')
    )
      await record({
        failure: { cause: messageOf(error), next: isFault(error) ? error.next : 'Run the backup again.' },
      });
    throw error;
  }
}

/** A folder of this computer, which is either the agent's node or an operator's. */
export async function placeOf(client: AgentClient, typed: string): Promise<Place> {
  return { path: resolve(typed), ...((await client.remote()) === undefined ? {} : { computer: hostname() }) };
}

async function backUpTo(
  place: Place,
  invocation: Invocation,
  context: VerbContext,
  record: (outcome: Outcome) => Promise<boolean>,
): Promise<number | undefined> {
  const { output } = context;
  const client = clientFor(invocation);
  const path = invocation.argument(0) ?? '';
  const folder = new BackupFolder(
    path,
    new StoreKey(Buffer.from(await client.call('objects.key', {}, patient(context)), 'hex')),
  );
  const found = await folder.identify();
  const disk = await locate(place.path);
  const known = await client
    .call('backups.find', place)
    .catch((error: unknown) => (isFault(error, 'RN-AGENT-008') ? null : Promise.reject(error)));
  if (!invocation.flag('systemDisk')) {
    const expected = {
      mountPoint: known?.lastGood?.mountPoint,
      fstab: await readFstab(),
      isNew: found !== 'ours',
      isScheduled: invocation.flag('scheduled'),
    };
    const why = whyUnmounted(disk, expected);
    if (why !== undefined) throw new Fault(errors['RN-BACKUP-001'], why);
  }
  if (found === 'other-key' || found === 'other-files')
    throw new Fault(
      objectErrors['RN-OBJECT-008'],
      `${path} ${found === 'other-files' ? 'is not empty' : 'holds the backup of another store'}`,
      {
        next: 'Choose a new folder.',
      },
    );
  const options = {
    keep: invocation.number('keep'),
    verifiesAll: invocation.flag('verify'),
    allowsShrink: invocation.flag('allowShrink'),
  };
  const run = new BackupRun(client, context, folder, options);
  if (invocation.flag('dryRun')) {
    const { toCopy, objects, carried, expired } = await run.preview();
    sayWould(
      context,
      `copy ${toCopy} of ${counted(objects, 'object')} to ${path}`,
      ...(await volumesOfMesh(client, context)).volumes.map(
        (volume) => `copy the changes of volume ${referenceOf(volume)}`,
      ),
      ...(carried === 0 ? [] : [`keep ${counted(carried, 'object')} that the store has no record of`]),
      ...expired.map((number) => `delete generation ${number}`),
    );
    return carried === 0 ? EXIT.ok : EXIT.partlyFailed;
  }

  await mkdir(path, { recursive: true });
  const unlock = await lockFolder(path);
  collectBuffersEarly();
  const startedAt = systemClock.wall();
  // So that a first run that is killed is listed. If this fails, the record of the result says so.
  const begun = known === null ? client.call('backups.record', place).catch(() => null) : Promise.resolve(null);
  const [result, volumes] = await begun
    .then(async () => {
      if (known?.lastGood != null && (await folder.numbers()).length + (await folder.vanished()).length === 0)
        await folder.noteRestart();
      return run.run();
    })
    .then(async (objects) => {
      const { keep, time: dated } = objects.generation;
      // Both kinds of generation get the corrected time if this computer's clock is behind.
      const time = Math.max(startedAt, objects.report.done.length > 0 ? (dated ?? 0) : 0);
      return [objects, await new VolumeBackup(client, context, folder).run({ ...options, keep, time })] as const;
    })
    .finally(unlock);
  const { report, generation, ...rest } = result;
  const failure =
    failureOf(result, shellWord(place.path)) ?? volumes?.failed.map(({ cause, next }) => ({ cause, next }))[0];
  const bytes = totalBytes(generation.entries) + (volumes?.bytes ?? 0);
  const good = {
    mountPoint: disk.mountPoint,
    generation: generation.number,
    objects: generation.entries.length,
    bytes,
    keep: generation.keep,
  };
  const vanished = await folder.vanished();
  const vanishedOfVolumes = await folder.volumes().vanished();
  const lost = {
    lostGenerations: (await folder.countSetAside()) + (volumes?.lostGenerations ?? 0),
    lostVersions: rest.lost.length + (volumes?.lostChunks ?? 0),
    repaired: rest.repaired.length,
    vanished: vanished.length + vanishedOfVolumes.length,
    wasEmptied: await folder.wasRestarted(),
  };
  if ((await record(failure === undefined ? { good: { ...good, ...lost } } : { failure })) && failure === undefined) {
    await folder.forgetLosses(vanished);
    await folder.volumes().forgetLosses(vanishedOfVolumes);
  }
  const verifiedBytes = rest.verifiedBytes + (volumes?.verifiedBytes ?? 0);
  report.failed.push(...(volumes?.failed.map(({ name, cause }) => ({ name, error: cause })) ?? []));
  const document = {
    ...report,
    ...(volumes && { volumes: volumes.names }),
    backup: {
      generation: generation.number,
      ...rest,
      verifiedBytes,
      vanished: lost.vanished,
      wasEmptied: lost.wasEmptied,
    },
  };
  finish(context, document, 'backed up', ` to ${path}`);
  output.line(
    `generation ${generation.number}; ${counted(rest.generations, 'generation')} kept; ${formatBytes(verifiedBytes)} read back`,
  );
  if (volumes !== undefined)
    output.line(
      `${counted(volumes.names.length, 'volume')} (${formatBytes(volumes.bytes)}); ${formatBytes(volumes.copiedBytes)} copied; their generation is ${volumes.generation ?? 'not written'}`,
    );
  // This run clears it, and it may not have been seen.
  const earlier = known?.schedule == null ? undefined : findingOf(known);
  const findings = [
    ...(earlier === undefined ? [] : [`an earlier run ${earlier}`]),
    ...(lost.wasEmptied
      ? [`${path} held a backup at the last good run and was found empty, so it has no earlier generations`]
      : []),
    ...vanished.map((number) => `generation ${number} has vanished from the disk`),
    ...vanishedOfVolumes.map((number) => `generation ${number} of the volumes has vanished from the disk`),
    ...rest.repaired.map((name) => `repaired: ${name}`),
    ...rest.lost.map((name) => `damaged beyond repair: an older version of ${name}`),
    ...(volumes !== undefined && volumes.lostChunks + volumes.lostGenerations > 0
      ? ['damaged beyond repair: an earlier generation of volumes']
      : []),
    ...(failure === undefined ? [] : [`${failure.cause}. ${failure.next}`]),
  ];
  if (!output.json) for (const text of findings) output.complain(printable(text));
  if (found === 'empty')
    output.note(
      'the backup is encrypted: save the output of `robonet store key` somewhere else, or it is useless without this mesh',
    );
  // A schedule would repeat a run that is complete.
  const hasLost =
    (lost.vanished > 0 && !invocation.flag('scheduled')) ||
    (options.verifiesAll && lost.lostVersions + lost.lostGenerations > 0);
  return failure !== undefined || hasLost ? EXIT.partlyFailed : EXIT.ok;
}

function failureOf({ report, carried, damagedGenerations }: RunResult, path: string): Failure | undefined {
  const [first] = report.failed;
  if (carried.length > 0)
    return {
      cause: `the store has no record of ${counted(carried.length, 'object')} in the backup, such as ${carried[0]}`,
      next: `Bring them back with \`robonet store restore --from ${path} --missing\`, or let them go with \`robonet store backup ${path} --allow-shrink\`.`,
    };
  if (first !== undefined)
    return {
      cause: `${counted(report.failed.length, 'object')} could not be copied, such as ${first.name}: ${first.error}`,
      next: 'Check the store with `robonet store status`, and run the backup again.',
    };
  if (damagedGenerations.length === 0) return undefined;
  return {
    cause: `generation ${damagedGenerations.join(', ')} was damaged and is set aside`,
    next: 'Check the disk, and run the backup again with --verify.',
  };
}
