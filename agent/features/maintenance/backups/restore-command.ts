/** `store restore --from`: plans, asks once, and restores the objects, the features' state and the volumes. */
import { listOf } from '#agent/platform/contract/answers.ts';
import { confirm } from '#agent/lib/approvals/run-operation.ts';
import { errors } from '#agent/lib/objects/errors.ts';
import { finish, finishDryRun, rethrowLocal, type TransferReport } from '#agent/lib/objects/transfer.ts';
import type { Feature } from '#agent/platform/feature.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import { collectBuffersEarly } from '#core/node/buffer-collection.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable } from '#core/terminal/table.ts';
import { restoreObjects } from './object-restore.ts';
import { chooseGeneration, type OpenBackup, withBackup } from './open-backup.ts';
import { titleOf } from './state/manifest.ts';
import { applySteps, describeStep, planRestore, type RestorePlan } from './restore-plan.ts';
import { SavedState } from './saved-state.ts';
import { VolumeRestore } from './volume-restore.ts';

type Failures = TransferReport['failed'];

export function restoreBackup(
  features: readonly Feature[],
  invocation: Invocation,
  context: VerbContext,
): Promise<number | undefined> {
  if (invocation.text('app') !== undefined && invocation.argument(0) !== undefined)
    throw new Fault('RN-CLI-001', '--app takes no name of an object');
  return withBackup(invocation.text('from') ?? '', invocation, context, (backup) =>
    restoreFrom(backup, features, invocation, context).catch(rethrowLocal),
  );
}

async function restoreFrom(
  backup: OpenBackup,
  features: readonly Feature[],
  invocation: Invocation,
  context: VerbContext,
): Promise<number | undefined> {
  const { folder, keys } = backup;
  const only = invocation.argument(0) ?? '';
  const isOneApp = invocation.text('app') !== undefined;
  const isDryRun = invocation.flag('dryRun');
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
  const plan: RestorePlan =
    saved === undefined
      ? { steps: [], failed: [], notes: [] }
      : await planRestore({ features, saved, volumes, secretsKeys: keys.secretsKeys }, invocation, context);
  for (const text of plan.notes) context.output.note(printable(text));
  // A script without --yes gets the objects and volumes alone, as from version 0.2, and may then deploy its own services.
  const wantsState = isDryRun || isOneApp || invocation.flag('yes') || process.stdin.isTTY;
  const steps = wantsState ? plan.steps : [];
  if (wantsState) failed.push(...plan.failed);
  if (wantsState && !isDryRun) await confirmPlan(plan, invocation, context);

  const nothing = { report: { done: [], unchanged: [], failed: [] } as TransferReport, would: [] };
  const { report, would } = isOneApp ? nothing : await restoreObjects(folder, chosen, invocation, context);
  if (isDryRun)
    for (const { item } of steps)
      await saved
        ?.verify(item)
        .catch((error: unknown) => failed.push({ name: titleOf(item), error: messageOf(error) }));
  const state = isDryRun ? [] : await applySteps(steps, failed, context);
  if (!isOneApp) await volumes.restoreAbsent();
  else if (isDryRun) await volumes.verifyPlanned();
  report.failed.push(...failed);

  if (isDryRun) {
    const all = [...would, ...volumes.restored.map((name) => `restore volume ${name}`), ...steps.map(describeStep)];
    const checked = invocation.flag('missing')
      ? 'no object is missing. The backup was not read; leave out --missing to verify it'
      : `${only === '' ? `generation ${chosen.generation.number}` : `"${only}" in the backup`} is intact, and the store has all of its objects`;
    if (all.length + report.failed.length === 0) context.output.note(printable(`Nothing to restore: ${checked}.`));
    return finishDryRun(context, all, 'restore', report.failed);
  }
  if (volumes.restored.length > 0) report.volumes = volumes.restored;
  if (state.length > 0) report.state = state;
  if (!wantsState) tellOfWithheld(plan, context);
  return finish(context, report, 'restored');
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

function tellOfWithheld({ steps, failed }: RestorePlan, { output }: VerbContext): void {
  const titles = [...steps.map(({ item }) => titleOf(item)), ...failed.map(({ name }) => name)];
  if (titles.length > 0)
    output.complain(
      printable(`NOT restored, because nobody confirmed it: ${listOf(titles)}. Run it again with --yes.`),
    );
}
