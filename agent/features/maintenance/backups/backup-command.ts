/** `backup run` from this computer. */
import { mkdir } from 'node:fs/promises';
import { clientFor } from '#agent/cli/connection.ts';
import { errors as objectErrors } from '#agent/features/storage/objects/public/errors.ts';
import { counted } from '#agent/platform/contract/answers.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import { collectBuffersEarly } from '#core/node/buffer-collection.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { sayWould } from '#core/node/command-line/say-would.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable } from '#core/terminal/table.ts';
import type { BackupFolder } from './backup-folder.ts';
import type { Destination, Outcome, Place } from './contract.ts';
import { diskFault, locate, lockFolder, readFstab, whyUnmounted } from './disk.ts';
import { errors } from './storage/errors.ts';
import { addressOf } from './storage/address.ts';
import { ALWAYS_OMITTED } from './coverage.ts';
import { excludesOf } from './exclusions.ts';
import { describePolicy, type HistoryPolicy, historyPolicy } from './history.ts';
import { partsOf } from './parts-option.ts';
import { handOverKey, keyOfBackups, recoveryFileOfMesh } from './recovery-key.ts';
import { isSuccessor } from './restore-record.ts';
import { omissionsOf, StateBackup, stateOfMesh } from './state-backup.ts';
import { openTarget, placeOf, type Target } from './target.ts';
import { withLock } from './target-lock.ts';
import { countKinds, reportRun, type WholeRun } from './run-report.ts';
import { BackupRun, type RunOptions } from './run-backup.ts';
import { referenceOf, VolumeBackup, volumesOfMesh } from './volume-backup.ts';
import { SavedState } from './saved-state.ts';

export async function backup(invocation: Invocation, context: VerbContext): Promise<number | undefined> {
  const client = clientFor(invocation);
  const typed = invocation.argument(0) ?? '';
  if (typed === '')
    throw new Fault('RN-CLI-001', 'the folder is empty', { next: 'Name a folder, such as /mnt/usb/backup.' });
  excludesOf(invocation); // a wrong one must not count as a failed run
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
  const run = async (signal: AbortSignal): Promise<number | undefined> => {
    const running = { ...context, signal };
    // A scheduled run takes nothing from root's own files.
    const keys = invocation.flag('scheduled')
      ? { storeKey: await keyOfBackups(client, running), secretsKeys: [], targets: {} }
      : await recoveryFileOfMesh(client, running);
    // A run may read back what an interrupted one has uploaded, which must not take as long again.
    const target = await openTarget(typed, keys, invocation, running, invocation.flag('drill') ? 'both' : 'uploads');
    try {
      return await backUpTo({ ...target, place, record }, invocation, running);
    } finally {
      await target.folder.storage.close();
    }
  };
  const needsLease = addressOf(typed) !== undefined && !invocation.flag('dryRun');
  try {
    return await (needsLease ? withLock(client, place.path, context.signal, run) : run(context.signal));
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

interface Job extends Target {
  readonly place: Place;
  /** Returns whether `status` has the outcome. */
  readonly record: (outcome: Outcome) => Promise<boolean>;
}

async function backUpTo(job: Job, invocation: Invocation, context: VerbContext): Promise<number | undefined> {
  const { place, folder } = job;
  const client = clientFor(invocation);
  const known = await client
    .call('backups.find', place)
    .catch((error: unknown) => (isFault(error, 'RN-AGENT-008') ? null : Promise.reject(error)));
  const mountPoint = await checkTarget(job, known, invocation);
  const options = {
    policy: policyOf(known, invocation.number('keep'), context),
    isDue: invocation.flag('scheduled') && !invocation.flag('extra'),
    verifiesAll: invocation.flag('verify'),
    allowsShrink: invocation.flag('allowShrink'),
  };
  if (invocation.flag('dryRun')) return preview(folder, options, invocation, context);

  if (!folder.storage.isRemote) await mkdir(folder.path, { recursive: true });
  const unlock = folder.storage.isRemote ? undefined : await lockFolder(folder.path);
  try {
    if (!invocation.flag('scheduled')) await handOverKey(client, context, job.toKeep);
    // So that a first run that is killed is listed. If this fails, the record of the result says so.
    if (known === null) await client.call('backups.record', place).catch(() => null);
    if (known?.lastGood != null && (await folder.numbers()).length + (await folder.vanished()).length === 0)
      await folder.noteRestart();
    const result = await copyAll(folder, options, known, invocation, context);
    const code = await reportRun({ ...job, ...result, known, mountPoint }, invocation, context);
    // A failed drill is reported by itself, and must not make the schedule repeat the run.
    if (invocation.flag('drill') && code === EXIT.ok)
      await (await import('./drill-command.ts')).drillBackup(folder, [], place.path, invocation, context);
    return code;
  } finally {
    unlock?.();
  }
}

/** A single run cannot shorten the history of a schedule. */
function policyOf(
  known: Destination | null,
  keep: number | undefined,
  context: VerbContext,
): HistoryPolicy | undefined {
  if (known?.schedule == null) return keep === undefined ? undefined : { keep };
  const policy = historyPolicy.parse(known.schedule);
  if (keep !== undefined && keep !== policy.keep)
    context.output.note(`its schedule keeps ${describePolicy(policy)}; to change that, give --keep with --every`);
  return policy;
}

/** Throws unless this store may write there. Returns the mount point of the disk. */
async function checkTarget(
  { place, folder, found, isNested }: Job,
  known: Destination | null,
  invocation: Invocation,
): Promise<string> {
  const disk = folder.storage.isRemote ? undefined : await locate(place.path);
  if (disk !== undefined && !invocation.flag('systemDisk')) {
    const expected = {
      mountPoint: known?.lastGood?.mountPoint,
      fstab: await readFstab(),
      isNew: found !== 'ours',
      isScheduled: invocation.flag('scheduled'),
    };
    const why = whyUnmounted(disk, expected);
    if (why !== undefined) throw new Fault(errors['RN-BACKUP-001'], why);
  }
  const isForeign = isNested && found === 'empty' && !(await isSuccessor(clientFor(invocation)));
  if (found === 'other-key' || found === 'other-files' || isForeign) {
    const why = found === 'other-files' ? 'is not empty' : 'holds the backup of another store';
    throw new Fault(objectErrors['RN-OBJECT-008'], `${place.path} ${why}`, { next: 'Choose a new folder.' });
  }
  if (found === 'ours') await refuseIfReplaced(folder, invocation);
  return disk?.mountPoint ?? '/';
}

/** A mesh that returns after its backup was restored elsewhere would make its old data the newest generation. */
async function refuseIfReplaced(folder: BackupFolder, invocation: Invocation): Promise<void> {
  const saved = await SavedState.open(folder, undefined, []).catch((error: unknown) =>
    isFault(error, 'RN-OBJECT-008') ? undefined : Promise.reject(error),
  );
  const writers = saved?.manifest.lineage ?? [];
  if (writers.length <= 1) return;
  const { lineage = [] } = await clientFor(invocation).call('backups.recovery-key', {});
  if (writers.at(-1) === lineage.at(-1) || lineage.length > writers.length) return;
  throw new Fault(
    objectErrors['RN-OBJECT-008'],
    `another mesh was restored from ${folder.path}, and backs up to it now`,
    {
      next: 'If it has replaced this mesh, switch these nodes off. Otherwise choose a new folder.',
    },
  );
}

async function preview(
  folder: BackupFolder,
  options: RunOptions,
  invocation: Invocation,
  context: VerbContext,
): Promise<number> {
  const client = clientFor(invocation);
  const { toCopy, objects, carried, expired } = await new BackupRun(client, context, folder, options).preview();
  const { volumes } = await volumesOfMesh(client, context);
  const earlier = await SavedState.open(folder, undefined, []).catch(() => undefined);
  const state = await stateOfMesh(client, partsOf(invocation) ?? earlier?.manifest.parts ?? [], context);
  sayWould(
    context,
    `copy ${toCopy} of ${counted(objects, 'object')} to ${folder.path}`,
    ...volumes.map((volume) => `copy the changes of volume ${referenceOf(volume)}`),
    ...(state === undefined ? [] : [`copy ${countKinds(state.items)}`]),
    ...[...(state === undefined ? [] : omissionsOf(state)), ALWAYS_OMITTED].map((text) => `leave out ${text}`),
    ...(excludesOf(invocation) ?? earlier?.manifest.excludes ?? []).map((path) => `leave out ${path}`),
    ...(carried === 0 ? [] : [`keep ${counted(carried, 'object')} that the store has no record of`]),
    ...expired.map((number) => `delete generation ${number}`),
  );
  return carried === 0 ? EXIT.ok : EXIT.partlyFailed;
}

async function copyAll(
  folder: BackupFolder,
  options: RunOptions,
  known: Destination | null,
  invocation: Invocation,
  context: VerbContext,
): Promise<Pick<WholeRun, 'result' | 'volumes' | 'state'>> {
  const client = clientFor(invocation);
  collectBuffersEarly();
  const startedAt = systemClock.wall();
  // The objects are copied before it is known whether a retry succeeds.
  const isDue = options.isDue && known?.lastFailure == null;
  const result = await new BackupRun(client, context, folder, { ...options, isDue }).run();
  const dated = result.generation.time;
  // All kinds of generation get the corrected time if this computer's clock is behind.
  const time = Math.max(startedAt, result.report.done.length > 0 ? (dated ?? 0) : 0);
  const series = { ...options, policy: result.policy, time };
  const stateBackup = await StateBackup.open(client, context, folder, series, excludesOf(invocation));
  const volumeBackup = new VolumeBackup(client, context, folder, stateBackup.excludes);
  const volumes = await volumeBackup.run({ ...series, referrers: () => stateBackup.heads() });
  const state = await stateBackup.run(partsOf(invocation), volumes);
  const pruneFailure = (await volumeBackup.expireReleased()) ?? volumes?.pruneFailure;
  return { result, volumes: volumes && { ...volumes, pruneFailure }, state };
}
