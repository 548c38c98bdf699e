/** Plans, verifies and applies one restore, in a node's worker process or in a command whose computer has the disk. */
import type { AgentClient } from '#agent/api/client.ts';
import { errors } from '#agent/features/storage/objects/public/errors.ts';
import type { Feature } from '#agent/platform/feature.ts';
import { presentNamesOf } from './former-names.ts';
import { inTerminal } from '#core/errors/advice.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import { tuneHeapForTransfers } from '#core/node/buffer-collection.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import type { WorkContext } from '#agent/platform/contract/work-context.ts';
import { printable } from '#core/terminal/table.ts';
import { restoreObjects } from './object-restore.ts';
import type { OpenBackup } from '../target/open-backup.ts';
import type { Chosen } from '../format/choose-generation.ts';
import {
  chooseObjects,
  chooseState,
  chooseVolumes,
  findNewer,
  findSuccessor,
  hasVolumesAsOf,
} from './restore-choice.ts';
import { planInheritance } from './restore-keys.ts';
import {
  type Attempt,
  emptyReport,
  type PinnedPlan,
  type RestoreReport,
  type RestoreRequest,
  STORED_FILES,
} from '../public/restore.ts';
import { signedWritesOf } from '../public/signed-writes.ts';
import {
  type Approve,
  applySteps,
  describeStep,
  emptyPlan,
  type Planned,
  planRestore,
  type RestorePlan,
} from './restore-plan.ts';
import { recordDamage, recordRestore } from './restore-record.ts';
import type { SavedState } from '../format/saved-state.ts';
import { keyOf, type SavedItem, SERVICE, titleOf } from '../state/manifest.ts';
import { VolumeRestore } from './volume-restore.ts';
import { REMOTE_DEVICE } from '#agent/features/cluster/members/public/remote-mark.ts';
import { isNodeSet } from '#agent/features/deploy/volumes/public/node-sets.ts';

/** A restore of stored files alone. */
export interface FileSelection {
  /** The stored file or folder to restore. Empty for all. */
  readonly name: string;
  readonly onlyMissing: boolean;
}

interface Setup {
  readonly client: AgentClient;
  readonly backup: OpenBackup;
  readonly request: RestoreRequest;
  readonly features: readonly Feature[];
  readonly files?: FileSelection | undefined;
  readonly isDryRun: boolean;
  readonly context: WorkContext;
  readonly approve: Approve;
  readonly attempt?: Attempt | undefined;
}

export interface Restoration extends Setup {
  /** The generation of stored files to restore or, if the request names a `volume`, of volumes. */
  readonly chosen: Chosen;
  readonly saved: SavedState | undefined;
  readonly volumes: VolumeRestore;
  readonly plan: RestorePlan;
  /** The public key of the secrets key that the mesh inherits, or null. */
  readonly recoveryKey: string | null;
  /**
   * The failures so far, which grow during the restore. Failures of the plan and of stored files are kept elsewhere.
   */
  readonly failed: RestoreReport['failed'];
}

const isWhole = ({ request, files }: Setup): boolean => (request.app ?? request.volume ?? files) === undefined;

/**
 * Whether only the app's volumes are restored. Settings and volumes expire separately, and an app that exists needs
 * only its volumes. So does an app that had another name at the time.
 */
async function hasOnlyVolumes({ client, backup, request, attempt, context }: Setup): Promise<boolean> {
  const { app, as, replace, asOf } = request;
  if (app !== undefined && isNodeSet(app)) return replace && as === undefined;
  if (app === undefined || as !== undefined || !replace) return false;
  if (attempt !== undefined) return attempt.stateTime === undefined;
  const isRenamed = (await presentNamesOf(client, context, app)).size > 0;
  if (asOf === undefined && !isRenamed) return false;
  const saved = await chooseState(backup.folder, isRenamed ? app : undefined, asOf, []);
  const isApp = ({ kind, name }: { kind: string; name: string }): boolean => kind === SERVICE && name === app;
  if (saved !== undefined && (!isRenamed || saved.manifest.items.some(isApp))) return false;
  return (await client.call('services.definitions', {})).some(({ name }) => name === app);
}

/** Chooses the generations to restore and plans the steps. Changes nothing. */
export async function prepare(setup: Setup): Promise<Restoration> {
  const { client, backup, request, files, isDryRun, context, attempt } = setup;
  if (request.missing === true && files === undefined)
    return prepare({ ...setup, files: { name: '', onlyMissing: true } });
  if (await hasOnlyVolumes(setup))
    return prepare({ ...setup, request: { ...request, app: undefined, volume: request.app } });
  const { folder } = backup;
  const failed: RestoreReport['failed'] = [];
  const volumes = new VolumeRestore(client, context, folder, failed, { on: request.on, isDryRun });
  const number = attempt?.generation ?? request.generation;
  const base = { ...setup, volumes, failed, saved: undefined, recoveryKey: null, plan: emptyPlan() };
  tuneHeapForTransfers();
  if (request.volume !== undefined) {
    const presentNames = await presentNamesOf(client, context, request.volume);
    const chosen = await chooseVolumes(folder, request.volume, number, request.asOf, [...presentNames.keys()]);
    await volumes.select(chosen, request.volume, presentNames);
    return { ...base, chosen };
  }

  const chosen = await chooseObjects(folder, number, request);
  const asOf = attempt?.stateTime ?? (request.generation === undefined ? request.asOf : (chosen.generation.time ?? 0));
  const { app, secret } = request;
  // The confirmed summary already lists the generations that were skipped. An attempt only looks the chosen generation
  // up by its date.
  const passedOver = attempt?.stateTime === undefined ? failed : [];
  const saved = files === undefined ? await chooseState(folder, app, asOf, passedOver, secret) : undefined;
  if (attempt !== undefined && saved?.time !== attempt.stateTime)
    throw new Fault(errors.fileStoreBackupUnusable, 'the generation that was confirmed is gone', {
      next: 'Restore again.',
    });
  if (files === undefined && saved === undefined) {
    const isLoss = chosen.generation.expectsState === true;
    const why = isLoss ? 'its run did not finish, or their files are lost' : 'an earlier version wrote it';
    const text = failed[0]?.error ?? `that generation holds no apps, secrets or settings: ${why}`;
    if (request.app !== undefined)
      throw new Fault(errors.storedFileNotFound, text, {
        next: inTerminal(
          "See the dates with `robonet backup ls --dates`, or restore only the app's data with --volume.",
        ),
      });
    if (isLoss && failed.length === 0) failed.push({ name: 'apps and settings', error: text });
    else base.plan.notes.push(text);
  }
  // A held generation of stored files can be older than every generation of volumes.
  const isBeforeVolumes = files !== undefined && asOf !== undefined && !(await hasVolumesAsOf(folder, asOf));
  if ((files?.name ?? '') === '' && !isBeforeVolumes) await volumes.choose(saved?.manifest.volumes, asOf);
  const job = {
    ...base,
    chosen,
    saved,
    recoveryKey: attempt?.recoveryKey ?? saved?.recoveryKeyOf(backup.keys.secretsKeys) ?? null,
  };
  return { ...job, plan: await planState(job) };
}

async function planState(job: Restoration): Promise<RestorePlan> {
  const { client, backup, saved, request, context } = job;
  try {
    const sources = { ...job, secretsKeys: backup.keys.secretsKeys };
    const plan = saved === undefined ? job.plan : await planRestore({ ...sources, saved }, context);
    const keys =
      isWhole(job) && saved !== undefined && !request.trial
        ? await planInheritance(client, backup, job.recoveryKey, job.approve)
        : undefined;
    if (typeof keys === 'string') plan.notes.push(keys);
    else if (keys !== undefined) plan.steps.unshift(keys);
    return plan;
  } catch (error) {
    // A user may still restore the files.
    if (request.app !== undefined || !isFault(error) || error.exit !== EXIT.notPermitted) throw error;
    return { ...job.plan, failed: [{ name: 'apps and settings', error: error.message }] };
  }
}

/**
 * Returns the date of the data that the restore of one app or volume brings back. That is older than its generation if
 * the run could not read the app. Undefined for any other restore, and for an app without data.
 */
function dateOfData({ request, volumes, saved }: Restoration): number | undefined {
  const subject = request.volume ?? request.app;
  if (subject === undefined) return undefined;
  const app = saved?.manifest.items.find(({ kind, name }) => kind === SERVICE && name === subject);
  const dates = [volumes.dateOf(subject) ?? [], (app && saved?.dateOfMissedPaths(app)) ?? []].flat();
  return dates.length === 0 ? undefined : Math.min(...dates);
}

export async function pin(job: Restoration): Promise<PinnedPlan> {
  const { backup, request, chosen, saved, plan, failed } = job;
  const at = Math.max(saved?.time ?? 0, request.app === undefined ? (chosen.generation.time ?? 0) : 0);
  const successor = await findSuccessor(backup.folder);
  const newer = await findNewer(job.client, backup.folder, request, at, saved !== undefined);
  if (successor !== undefined && isWhole(job) && (request.asOf ?? request.generation) === undefined)
    failed.push({
      name: 'the later changes',
      error: `they are in ${successor}, under the recovery key that an earlier restore has saved`,
    });
  const skipped = request.volume === undefined && request.app === undefined ? chosen.skipped : [];
  const summary = {
    at: dateOfData(job) ?? (at === 0 ? null : at),
    newer: newer ?? (successor === undefined ? null : { at: null, where: successor }),
    steps:
      request.volume === undefined
        ? plan.steps.map(describeStep)
        : [`replace the data of ${request.volume}, and keep its present contents`],
    failed: [
      ...failed,
      ...plan.failed,
      ...skipped.map(({ number, why }) => ({ name: `generation ${number}`, error: why })),
    ],
    notes: plan.notes,
    needsKey: plan.needsKey,
    operators: plan.steps.flatMap(({ item }) =>
      item.kind === 'operator' ? [{ ...(item.value as { role: string; key: string }), name: item.name }] : [],
    ),
  };
  const grants = Object.fromEntries(plan.steps.map(({ item, step }) => [keyOf(item), step.grants ?? []]));
  const { loss, opened } = plan;
  return {
    summary,
    writes: signedWritesOf(plan.steps.flatMap(({ step }) => step.writes ?? [])),
    generation: chosen.generation.number,
    stateTime: saved?.time,
    grants,
    loss,
    opened,
    recoveryKey: job.recoveryKey,
  };
}

/** Restores the objects or the named volumes, or in a dry run reads them. */
async function restoreData({
  client,
  backup,
  chosen,
  request,
  volumes,
  attempt,
  files,
  isDryRun,
  context,
}: Restoration): Promise<RestoreReport> {
  if (attempt?.isImported === true) context.output.note('the volumes were replaced before the interruption');
  else if (request.volume !== undefined) await volumes.replace(request.volume);
  if ((request.app ?? request.volume) !== undefined) return emptyReport();
  const options = {
    files: files?.name ?? '',
    onlyMissing: files?.onlyMissing ?? false,
    acceptRisk: request.acceptRisk,
    isDryRun,
  };
  const { report, would } = await restoreObjects(client, backup.folder, chosen, options, context);
  return { ...emptyReport(), done: report.done, unchanged: report.unchanged, failed: report.failed, would: [...would] };
}

/** Performs a dry run: reads and checks the backup's data, and reports what a restore would do. */
export async function verify(job: Restoration): Promise<RestoreReport> {
  const { chosen, volumes, plan, failed, request, files, context } = job;
  const only = files?.name ?? '';
  const report = await restoreData(job);
  await verifyState(job, request.app !== undefined, context);
  if (request.app !== undefined) await volumes.verifyPlanned();
  else if (request.volume === undefined) await volumes.restoreAbsent();
  if (isWhole(job)) await volumes.verifyExisting();
  report.failed.push(...failed, ...plan.failed);
  report.would.push(...volumes.restored.map((name) => `restore volume ${name}`), ...plan.steps.map(describeStep));

  const checked =
    files?.onlyMissing === true
      ? 'no object is missing. The backup was not read; leave out --missing to verify it'
      : `${only === '' ? `generation ${chosen.generation.number}` : `"${only}" in the backup`} is intact, and the store has all of its objects`;
  if (report.would.length + report.failed.length === 0)
    context.output.note(printable(`Nothing to restore: ${checked}.`));
  return report;
}

/**
 * Verifies the blobs of the features' state. A dry run also serves to check a backup, so it includes the items that the
 * mesh already has.
 */
async function verifyState(
  { saved, plan, failed }: Restoration,
  isOneApp: boolean,
  { output }: WorkContext,
): Promise<void> {
  if (saved === undefined) return;
  const record = (item: SavedItem) => (error: unknown) => failed.push({ name: titleOf(item), error: messageOf(error) });
  for (const { item } of plan.steps) await saved.verify(item).catch(record(item));
  if (isOneApp) return;
  const planned = new Set(plan.steps.map(({ item }) => keyOf(item)));
  for (const item of saved.manifest.items.filter((each) => !planned.has(keyOf(each)))) {
    const copied = saved.copiedPart(item);
    if (copied.blobs.length < item.blobs.length)
      output.note(printable(`not in the backup: content of the ${titleOf(item)}; see \`robonet status\``));
    await saved.verify(copied).catch(record(item));
  }
}

const isMark = ({ item }: Planned): boolean => item.kind === REMOTE_DEVICE;

/**
 * Marks the remote devices before anything else is restored, so that they get no other node's data or secrets. Returns
 * their titles, and the plan for the rest, which is made again because a mark changes what a node may hold.
 */
async function markDevices(
  job: Restoration,
  onApplied: ((item: string) => void) | undefined,
): Promise<{ readonly marked: string[]; readonly plan: RestorePlan }> {
  const marks = job.plan.steps.filter(isMark);
  if (marks.length === 0) return { marked: [], plan: job.plan };
  const marked = await applySteps(marks, job.failed, { beforeLast: () => Promise.resolve(), onApplied }, job.context);
  const plan = await planState(job);
  return { marked, plan: { ...plan, steps: plan.steps.filter((step) => !isMark(step)) } };
}

/** Applies the restore, and returns its report. */
export async function apply(job: Restoration, onApplied?: (item: string) => void): Promise<RestoreReport> {
  const { client, backup, request, volumes, failed, context } = job;
  const record = async (isFinished: boolean, missing: string[]): Promise<void> => {
    if (!isWhole(job)) return;
    const result = {
      from: backup.folder.path,
      isSuccessor: backup.isForeign && !request.trial,
      isFinished,
      missing,
    };
    await recordRestore(client, result, context);
  };

  await record(false, []);
  const { marked, plan } = await markDevices(job, onApplied);
  // A second pass would undo what was stored since, while the volumes of a large mesh were being copied.
  const hasFiles = job.attempt?.applied.includes(STORED_FILES) === true;
  if (hasFiles) context.output.note('the stored files were restored before the interruption');
  const report = hasFiles ? emptyReport() : await restoreData(job);
  if (isWhole(job) && !hasFiles && report.failed.length === 0) onApplied?.(STORED_FILES);
  const beforeLast = async (): Promise<void> => {
    if ((request.app ?? request.volume) === undefined) await volumes.restoreAbsent();
  };
  const state = await applySteps(plan.steps, failed, { beforeLast, onApplied }, context);
  report.failed.push(...failed, ...plan.failed);
  const named = new Set(report.failed.map(({ name }) => name));
  report.failed.push(...(job.attempt?.summary.failed ?? []).filter(({ name }) => !named.has(name)));
  await record(
    true,
    report.failed.map(({ name }) => name),
  );
  await recordDamage(client, request.from, report.failed, context);
  return { ...report, volumes: volumes.restored, damaged: volumes.damaged, state: [...marked, ...state] };
}
