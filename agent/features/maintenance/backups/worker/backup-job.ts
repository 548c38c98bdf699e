/** One run of a backup, in a node's worker process or in a command whose computer has the disk. */
import { mkdir } from 'node:fs/promises';
import type { AgentClient } from '#agent/api/client.ts';
import type { RecoveryFile } from '#agent/features/storage/objects/public/recovery-file.ts';
import { errors as objectErrors } from '#agent/features/storage/objects/public/errors.ts';
import { counted } from '#agent/platform/contract/answers.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { adviceOf } from '#core/errors/advice.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import { tuneHeapForTransfers } from '#core/node/buffer-collection.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import type { WorkContext } from '#agent/platform/contract/work-context.ts';
import { printable } from '#core/terminal/table.ts';
import type { BackupFolder } from '../format/backup-folder.ts';
import type { Destination, Outcome, Place } from '../model/schemas.ts';
import type { DrillResult } from '../public/backup-kinds.ts';
import { diskFault, locate, lockFolder, readFstab, whyUnmounted } from '../target/disk.ts';
import { errors } from '../storage/errors.ts';
import { addressOf } from '../storage/address.ts';
import { ALWAYS_OMITTED } from '../reports/coverage.ts';
import { describePolicy, type HistoryPolicy, historyPolicy } from '../model/history.ts';
import { isSuccessor } from '../restore/restore-record.ts';
import { chosenState, omissionsOf, StateBackup } from '../run/state-backup.ts';
import { openTarget, placeOf, type Target, type TargetAccess } from '../target/target.ts';
import { withLock } from '../target/target-lock.ts';
import { countKinds, type Recording, reportRun, type RunReport, type WholeRun } from '../run/run-report.ts';
import { BackupRun, type RunOptions } from '../run/run-backup.ts';
import { referenceOf, VolumeBackup, volumesOfMesh } from '../run/volume-backup.ts';
import { SavedState } from '../format/saved-state.ts';
import { choiceOf, contentsOfMesh } from '../contents/run-choice.ts';
import { type Include, inclusionSteps, undecidedOf } from '../model/contents.ts';

export interface BackupInput extends Omit<RunOptions, 'policy'> {
  /** The number of generations to keep. It applies only to a target without a schedule. Default: as in the last run. */
  readonly keep: number | undefined;
  /** Where to write the backup: a folder of this computer, or a remote address. */
  readonly target: string;
  /** The words of `--include`, which add to those of the schedule or of the last run. */
  readonly include: Include | undefined;
  /** Undefined keeps the exclusions of the last run. */
  readonly excludes: readonly string[] | undefined;
  /** True to write to the folder although no separate disk is mounted there. */
  readonly systemDisk: boolean;
  readonly isScheduled: boolean;
  /** True to run a backup drill after a good run. */
  readonly drill: boolean;
}

export interface BackupContext extends TargetAccess, WorkContext {
  readonly keys: () => Promise<RecoveryFile>;
  /** Called once the target is known to be usable, with the credentials that a restore needs. */
  readonly beforeCopy?: (credentials: Target['toKeep']) => Promise<void>;
}

export interface BackupReport extends RunReport {
  readonly drills?: readonly DrillResult[];
}

interface Job extends Target {
  readonly input: BackupInput;
  readonly place: Place;
  /** The backup's record from before the run, as `status` shows it. Null for a new backup. */
  readonly known: Destination | null;
  readonly mountPoint: string;
  readonly options: RunOptions;
}

/** Runs one backup, and returns its report. Records the outcome for `status`, also if it throws. */
export async function backUp(input: BackupInput, context: BackupContext): Promise<BackupReport> {
  const { client, signal } = context;
  const place = await placeOf(client, input.target);
  const run = (held: AbortSignal): Promise<BackupReport> => {
    const running = { ...context, signal: held };
    return withTarget(input, place, running, (job) => write(job, running));
  };
  try {
    return await (addressOf(input.target) === undefined ? run(signal) : withLock(client, place.path, signal, run));
  } catch (cause) {
    const error = diskFault(cause, input.target);
    const isFailure =
      !signal.aborted && !isFault(error, ERROR_CODE.backupFolderBusy) && !isFault(error, ERROR_CODE.agentNotRunning);
    const advice = adviceOf(isFault(error) ? error : 'Run the backup again.');
    const recording = isFailure
      ? await record(place, { failure: { cause: messageOf(error), ...advice } }, context)
      : undefined;
    if (recording?.unrecorded !== undefined) context.output.note(printable(recording.unrecorded));
    throw error;
  }
}

/** Returns what a backup run would do, without writing anything. */
export async function previewBackup(input: BackupInput, context: BackupContext): Promise<Preview> {
  const place = await placeOf(context.client, input.target);
  return withTarget(input, place, context, (job) => preview(job, context)).catch((cause: unknown) => {
    throw diskFault(cause, input.target);
  });
}

/** Throws unless this process can write to the target. Returns the credentials that it has used. */
export async function checkUsable(input: BackupInput, context: BackupContext): Promise<Target['toKeep']> {
  const place = await placeOf(context.client, input.target);
  return withTarget(input, place, context, ({ toKeep }) => Promise.resolve(toKeep));
}

/** Records the run's outcome for `status`. Does not throw. */
function record(place: Place, outcome: Outcome, { client }: BackupContext): Promise<Recording> {
  return client.call('backups.record', { ...place, outcome }).then(
    (response) => ({ isKept: true, unrecorded: response?.unrecorded }),
    (error: unknown) => {
      return { isKept: false, unrecorded: `\`robonet status\` will not show this run: ${messageOf(error)}` };
    },
  );
}

async function withTarget<Result>(
  input: BackupInput,
  place: Place,
  context: BackupContext,
  work: (job: Job) => Promise<Result>,
): Promise<Result> {
  const { client } = context;
  // A run may read back what an interrupted one has uploaded, which must not take as long again.
  const target = await openTarget(input.target, await context.keys(), context, input.drill ? 'both' : 'uploads');
  try {
    const known = await client.call('backups.find', place);
    const job = { ...target, input, place, known };
    const mountPoint = await checkTarget(job, client);
    const { isDue, allowsShrink } = input;
    // The usual sample would probably miss the damage that a restore has found.
    const verifiesAll = input.verifiesAll || known?.damage !== undefined;
    const options = { policy: policyOf(known, input.keep, context), isDue, verifiesAll, allowsShrink };
    return await work({ ...job, mountPoint, options });
  } finally {
    await target.folder.storage.close();
  }
}

async function write(job: Job, context: BackupContext): Promise<BackupReport> {
  const { input, place, folder, known } = job;
  const { client } = context;
  if (!folder.storage.isRemote) await mkdir(folder.path, { recursive: true });
  const unlock = folder.storage.isRemote ? undefined : await lockFolder(folder.path);
  try {
    await context.beforeCopy?.(job.toKeep);
    // Record the start, so that a first run that is killed is listed. If this fails, recording the result reports the
    // error.
    if (known === null) await client.call('backups.record', place).catch(() => null);
    const hasNewKey = job.isNested && known?.lastGood?.needsFormerKey === true && known.lastGood.keyId !== folder.keyId;
    if (
      known?.lastGood != null &&
      !hasNewKey &&
      (await folder.numbers()).length + (await folder.vanished()).length === 0
    )
      await folder.noteRestart();
    if (known?.damage !== undefined)
      context.output.note('a restore found damage, so this run reads the whole backup back');
    const startedAt = systemClock.mono();
    const run = { ...job, ...(await copyAll(job, context)), startedAt, isVerified: job.options.verifiesAll };
    const report = await reportRun({ ...run, record: (outcome) => record(place, outcome, context) }, input);
    // A failed drill is reported by itself, and must not make the schedule repeat the run.
    return input.drill && report.isGood ? { ...report, drills: await drill(job, context) } : report;
  } finally {
    unlock?.();
  }
}

/**
 * Runs the backup drill after a good run. Its errors state that the copy is complete, because that is already recorded
 * as the last good run.
 */
async function drill({ folder, place }: Job, context: BackupContext): Promise<readonly DrillResult[]> {
  const { drillApps, planDrill } = await import('../drill/drill.ts');
  try {
    return await drillApps(context.client, await planDrill(folder, undefined, context), place.path, undefined, context);
  } catch (cause) {
    if (!isFault(cause)) throw cause;
    throw new Fault(cause, `the copy is complete, but its drill did not finish: ${cause.message}`, { cause });
  }
}

/**
 * Returns the retention policy of this run. A schedule's policy overrides `keep`, so a single run cannot shorten its
 * history.
 */
function policyOf(
  known: Destination | null,
  keep: number | undefined,
  context: WorkContext,
): HistoryPolicy | undefined {
  if (known?.schedule == null) return keep === undefined ? undefined : { keep };
  const policy = historyPolicy.parse(known.schedule);
  if (keep !== undefined && keep !== policy.keep)
    context.output.note(`its schedule keeps ${describePolicy(policy)}; to change that, give --keep with --every`);
  return policy;
}

/** Throws unless this mesh may write to the target. Returns the mount point of the disk. */
async function checkTarget(
  { input, place, folder, found, isNested, known }: Omit<Job, 'mountPoint' | 'options'>,
  client: AgentClient,
): Promise<string> {
  const beginsNested = isNested && found === 'empty';
  const isUnderFormerKey = beginsNested && known?.lastGood != null && (await hasRotatedKey(client));
  const disk = folder.storage.isRemote ? undefined : await locate(place.path);
  if (disk !== undefined && !input.systemDisk) {
    const expected = {
      mountPoint: known?.lastGood?.mountPoint,
      fstab: await readFstab(),
      isNew: found !== 'ours' && !isUnderFormerKey,
      isScheduled: input.isScheduled,
    };
    const why = whyUnmounted(disk, expected);
    if (why !== undefined) throw new Fault(errors.backupDiskNotMounted, why);
  }
  const isForeign = beginsNested && !isUnderFormerKey && !(await isSuccessor(client));
  if (found === 'other-key' || found === 'other-files' || isForeign) {
    const why = found === 'other-files' ? 'is not empty' : 'holds the backup of another store';
    throw new Fault(objectErrors.fileStoreBackupUnusable, `${place.path} ${why}`, { next: 'Choose a new folder.' });
  }
  if (found === 'ours') await refuseIfReplaced(folder, client);
  return disk?.mountPoint ?? '/';
}

async function hasRotatedKey(client: AgentClient): Promise<boolean> {
  const state = await client.call('backups.recovery-key', {});
  return state.rotatedKeyId !== undefined;
}

/**
 * Throws if another mesh was restored from this backup and now writes to it. A mesh that returns after that would make
 * its old data the newest generation.
 */
async function refuseIfReplaced(folder: BackupFolder, client: AgentClient): Promise<void> {
  const saved = await SavedState.open(folder, undefined, []).catch((error: unknown) =>
    isFault(error, ERROR_CODE.fileStoreBackupUnusable) ? undefined : Promise.reject(error),
  );
  const writers = saved?.manifest.lineage ?? [];
  if (writers.length <= 1) return;
  const { lineage = [] } = await client.call('backups.recovery-key', {});
  if (writers.at(-1) === lineage.at(-1) || lineage.length > writers.length) return;
  throw new Fault(
    objectErrors.fileStoreBackupUnusable,
    `another mesh was restored from ${folder.path}, and backs up to it now`,
    {
      next: 'If it has replaced this mesh, switch these nodes off. Otherwise choose a new folder.',
    },
  );
}

interface Preview {
  readonly would: readonly string[];
  readonly isGood: boolean;
}

async function preview({ folder, input, options, known }: Job, context: BackupContext): Promise<Preview> {
  const { client } = context;
  const { toCopy, objects, carried, expired } = await new BackupRun(client, context, folder, options).preview();
  const { volumes } = await volumesOfMesh(client, context);
  const earlier = await SavedState.open(folder, undefined, []).catch(() => undefined);
  const choice = choiceOf(input, known, earlier?.manifest);
  const contents = await contentsOfMesh(client, context, choice, true);
  const state = await chosenState(client, context, choice, contents);
  const would = [
    `copy ${toCopy} of ${counted(objects, 'object')} to ${folder.path}`,
    ...volumes.map((volume) => `copy the changes of volume ${referenceOf(volume)}`),
    `copy ${countKinds(state.items)}`,
    ...inclusionSteps(contents),
    ...[...omissionsOf(state), ALWAYS_OMITTED].map((text) => `leave out ${text}`),
    ...choice.excludes
      .filter((path) => !contents.hostPaths.some((each) => each.path === path))
      .map((path) => `leave out ${path}`),
    ...(carried === 0 ? [] : [`keep ${counted(carried, 'object')} that the store has no record of`]),
    ...expired.map((number) => `delete generation ${number}`),
  ];
  return { would, isGood: carried === 0 && undecidedOf(contents).length === 0 };
}

async function copyAll(
  { folder, input, options, known }: Job,
  context: BackupContext,
): Promise<Pick<WholeRun, 'result' | 'volumes' | 'state' | 'date'>> {
  const { client } = context;
  tuneHeapForTransfers();
  const startedAt = systemClock.wall();
  // The objects are copied before it is known whether a retry succeeds.
  const isDue = options.isDue && known?.lastFailure == null;
  const result = await new BackupRun(client, context, folder, { ...options, isDue }).run();
  const dated = result.generation.time;
  // All kinds of generation get the corrected time if this computer's clock is behind.
  const time = Math.max(startedAt, result.report.done.length > 0 ? (dated ?? 0) : 0);
  const series = { ...options, policy: result.policy, time };
  const stateBackup = await StateBackup.open(client, context, folder, series);
  const choice = choiceOf(input, known, stateBackup.earlier);
  if (known?.lastGood == null && !input.isScheduled) {
    const steps = inclusionSteps(await contentsOfMesh(client, context, choice, true));
    context.output.note(...steps.map((step) => printable(`About to ${step}.`)));
  }
  const volumeBackup = new VolumeBackup(client, context, folder, choice.excludes);
  const volumes = await volumeBackup.run({ ...series, referrers: () => stateBackup.heads() });
  const state = await stateBackup.run(choice, volumes);
  const pruneFailure = (await volumeBackup.expireReleased()) ?? volumes?.pruneFailure;
  return { result, volumes: volumes && { ...volumes, pruneFailure }, state, date: time };
}
