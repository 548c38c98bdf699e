/** `store restore --from`: plans, asks once, and restores the objects, the features' state and the volumes. */
import { isatty } from 'node:tty';
import { clientFor } from '#agent/cli/connection.ts';
import { formatLocal } from '#agent/cli/moment.ts';
import { listOf } from '#agent/platform/contract/answers.ts';
import { confirm } from '#agent/features/cluster/approvals/public/run-operation.ts';
import { errors } from '#agent/features/storage/objects/public/errors.ts';
import {
  finish,
  finishDryRun,
  rethrowLocal,
  type TransferReport,
} from '#agent/features/storage/objects/public/transfer.ts';
import type { Feature } from '#agent/platform/feature.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import { collectBuffersEarly } from '#core/node/buffer-collection.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable } from '#core/terminal/table.ts';
import { restoreObjects } from './object-restore.ts';
import { chooseGeneration, type Chosen, type OpenBackup, withBackup } from './open-backup.ts';
import { handOverKey } from './recovery-key.ts';
import { recordRestore } from './restore-record.ts';
import { BACKUP_SCHEDULE, keyOf, type SavedItem, titleOf } from './state/manifest.ts';
import { applySteps, describeStep, planRestore, type RestorePlan } from './restore-plan.ts';
import { SavedState } from './saved-state.ts';
import { VolumeRestore } from './volume-restore.ts';

type Failures = TransferReport['failed'];

interface Job {
  readonly backup: OpenBackup;
  readonly chosen: Chosen;
  readonly saved: SavedState | undefined;
  readonly volumes: VolumeRestore;
  readonly plan: RestorePlan;
  /** Grows during the restore. It lacks the plan's failures and those of objects. */
  readonly failed: Failures;
}

export function restoreBackup(
  features: readonly Feature[],
  invocation: Invocation,
  context: VerbContext,
): Promise<number | undefined> {
  if (invocation.text('app') !== undefined && invocation.argument(0) !== undefined)
    throw new Fault('RN-CLI-001', '--app takes no name of an object');
  return withBackup(invocation.text('from') ?? '', invocation, context, (backup) =>
    prepare(backup, features, invocation, context)
      .then((job) => (invocation.flag('dryRun') ? preview : restore)(job, invocation, context))
      .catch(rethrowLocal),
  );
}

/** Otherwise only the objects and volumes are restored, as by version 0.2. */
function wantsState(invocation: Invocation): boolean {
  return invocation.text('app') !== undefined || invocation.flag('yes') || isatty(0);
}

async function prepare(
  backup: OpenBackup,
  features: readonly Feature[],
  invocation: Invocation,
  context: VerbContext,
): Promise<Job> {
  const { folder, keys } = backup;
  const only = invocation.argument(0) ?? '';
  const isOneApp = invocation.text('app') !== undefined;
  const wanted = invocation.number('generation');
  const chosen = await chooseGeneration(folder, wanted, invocation.number('asOf'));
  const asOf = wanted === undefined ? invocation.number('asOf') : (chosen.generation.time ?? 0);
  const failed: Failures = [];
  collectBuffersEarly();

  const hasState = only === '' && !invocation.flag('missing');
  const saved = hasState ? await openState(backup, asOf, failed) : undefined;
  if (hasState && saved === undefined) {
    const isLoss = chosen.generation.expectsState === true;
    const why = isLoss ? 'its run did not finish, or their files are lost' : 'an earlier version wrote it';
    const text = failed[0]?.error ?? `that generation holds no apps, secrets or settings: ${why}`;
    if (isOneApp) throw new Fault(errors['RN-OBJECT-001'], text, { next: "Restore an app's data with --volume." });
    if (isLoss && failed.length === 0) failed.push({ name: 'apps and settings', error: text });
    else context.output.note(printable(text));
  }
  const volumes = new VolumeRestore(folder, invocation, context, failed);
  if (only === '') await volumes.choose(saved?.manifest.volumes, asOf);
  const job = { backup, chosen, saved, volumes, failed, plan: { steps: [], failed: [], notes: [] } };
  if (saved === undefined) return job;
  const time = Math.max(saved.time, chosen.generation.time ?? 0);
  context.output.note(`the backup has the changes up to ${formatLocal(time).slice(0, 16)}`);
  const plan = await planRestore(
    { features, saved, volumes, secretsKeys: keys.secretsKeys },
    invocation,
    context,
  ).catch((error: unknown): RestorePlan => {
    // A user may still restore the files.
    if (isOneApp || !isFault(error) || error.exit !== EXIT.notPermitted) throw error;
    return { ...job.plan, failed: [{ name: 'apps and settings', error: error.message }] };
  });
  for (const text of plan.notes) context.output.note(printable(text));
  return { ...job, plan };
}

function objectsOf(
  { backup, chosen }: Job,
  invocation: Invocation,
  context: VerbContext,
): ReturnType<typeof restoreObjects> {
  if (invocation.text('app') === undefined) return restoreObjects(backup.folder, chosen, invocation, context);
  return Promise.resolve({ report: { done: [], unchanged: [], failed: [] }, would: [] });
}

async function preview(job: Job, invocation: Invocation, context: VerbContext): Promise<number> {
  const { chosen, volumes, plan, failed } = job;
  const only = invocation.argument(0) ?? '';
  const isOneApp = invocation.text('app') !== undefined;
  const { report, would } = await objectsOf(job, invocation, context);
  await verifyState(job, isOneApp, context);
  await (isOneApp ? volumes.verifyPlanned() : volumes.restoreAbsent());
  if (!isOneApp && !invocation.flag('missing')) await volumes.verifyExisting();
  report.failed.push(...failed, ...plan.failed);

  const all = [...would, ...volumes.restored.map((name) => `restore volume ${name}`), ...plan.steps.map(describeStep)];
  const checked = invocation.flag('missing')
    ? 'no object is missing. The backup was not read; leave out --missing to verify it'
    : `${only === '' ? `generation ${chosen.generation.number}` : `"${only}" in the backup`} is intact, and the store has all of its objects`;
  if (all.length + report.failed.length === 0) context.output.note(printable(`Nothing to restore: ${checked}.`));
  return finishDryRun(context, all, 'restore', report.failed);
}

/** A dry run is also the check of a backup, so it reads what the mesh already has too. */
async function verifyState({ saved, plan, failed }: Job, isOneApp: boolean, { output }: VerbContext): Promise<void> {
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

async function restore(job: Job, invocation: Invocation, context: VerbContext): Promise<number> {
  const { backup, volumes, plan, failed } = job;
  const client = clientFor(invocation);
  const isConfirmed = wantsState(invocation);
  if (isConfirmed) await confirmPlan(plan, invocation, context);
  const steps = isConfirmed ? plan.steps : [];
  const isOneApp = invocation.text('app') !== undefined;
  const isWhole = !isOneApp && (invocation.argument(0) ?? '') === '' && !invocation.flag('missing');
  const hasKeyFile = invocation.text('keyFile') !== undefined;
  const record = async (isFinished: boolean, missing: string[]): Promise<void> => {
    // Otherwise a script returns this mesh's own files, and what else the backup has was removed on purpose.
    if (!isWhole || !(isConfirmed || hasKeyFile)) return;
    const from = backup.folder.path;
    await recordRestore(client, { from, isSuccessor: isConfirmed && hasKeyFile, isFinished, missing }, context);
  };

  await record(false, []);
  const { report } = await objectsOf(job, invocation, context);
  const beforeLast = async (): Promise<void> => {
    if (!isOneApp) await volumes.restoreAbsent();
    if (!steps.some(({ item }) => item.kind === BACKUP_SCHEDULE)) return;
    if (hasKeyFile)
      context.output.note("Later backups need this mesh's recovery key. Keep the old one for earlier ones.");
    await handOverKey(client, context, hasKeyFile ? backup.keys.targets : {});
  };
  const state = await applySteps(steps, failed, beforeLast, context);
  const unconfirmed = isConfirmed ? [] : titlesOf(plan);
  report.failed.push(...failed, ...(isConfirmed ? plan.failed : []));
  await record(true, [...unconfirmed, ...report.failed.map(({ name }) => name)]);

  if (volumes.restored.length > 0) report.volumes = volumes.restored;
  if (state.length > 0) report.state = state;
  if (unconfirmed.length === 0) return finish(context, report, 'restored');
  const code = finish(context, { ...report, unconfirmed }, 'restored');
  context.output.complain(
    printable(`NOT restored, because nobody confirmed it: ${listOf(unconfirmed)}. Run it again with --yes.`),
  );
  return mayBeEarlierScript(backup, invocation) ? code : EXIT.partlyFailed;
}

/** A script for version 0.2 deploys its own services next. It knows only folders and the output of `store key`. */
function mayBeEarlierScript({ folder, keys }: OpenBackup, invocation: Invocation): boolean {
  const keyFile = invocation.text('keyFile');
  return !folder.storage.isRemote && (keyFile === undefined || keys.hasHeading !== true);
}

/** Damaged state does not keep the objects and volumes from returning. */
async function openState(
  { folder }: OpenBackup,
  asOf: number | undefined,
  failed: Failures,
): Promise<SavedState | undefined> {
  try {
    return await SavedState.open(folder, asOf, failed);
  } catch (error) {
    if (!isFault(error, 'RN-OBJECT-008')) throw error;
    failed.push({ name: 'apps and settings', error: messageOf(error) });
    return undefined;
  }
}

async function confirmPlan(
  { steps, failed }: RestorePlan,
  invocation: Invocation,
  { output, signal }: VerbContext,
): Promise<void> {
  if (steps.length === 0) return;
  output.note('The plan:');
  for (const step of steps) output.note(printable(`  ${describeStep(step)}`));
  for (const { name, error } of failed) output.note(printable(`  CANNOT restore ${name}: ${error}`));
  if (!invocation.flag('yes')) await confirm(signal);
}

/** An app stands for its secrets and images. */
function titlesOf({ steps, failed }: RestorePlan): string[] {
  const needed = new Set(steps.flatMap(({ item }) => item.needs));
  const named = steps.filter(({ item }) => item.needs.length > 0 || !needed.has(keyOf(item)));
  return [...named.map(({ item }) => titleOf(item)), ...failed.map(({ name }) => name)];
}
