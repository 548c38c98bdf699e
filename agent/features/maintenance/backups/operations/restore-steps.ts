/** The steps of the operation `backups.restore`. */
import { adviceForRunning } from '../public/restore-remedies.ts';
import { canonicalJson } from '#agent/platform/codec/canonical-json.ts';
import type { Next } from '#agent/platform/contract/operation.ts';
import type { OperationSteps, Platform, StepContext } from '#agent/platform/feature.ts';
import { overlap } from '#agent/platform/operations/rules.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Millis } from '#core/time/time.ts';
import { BACKUP_LIMITS as LIMITS } from '../model/limits.ts';
import { describeRestore, type RestoreOrder, subjectOf } from '../public/restore.ts';
import { restoreKind, restoreLock } from '../public/restore-kind.ts';
import { attempt, faultIn, lastImportOf } from './restore-attempt.ts';
import { inheritedPlan, mergeProgress, type RestoreProgress, restoreProgress } from './restore-failover.ts';
import { type FixedPlan, fixedPlanOf } from './restore-plans.ts';
import { secretOf } from '../model/keys.ts';
import { errors } from '../storage/errors.ts';

export interface Observed {
  readonly isComplete: boolean;
  readonly hasBegun: boolean;
  readonly failure: string | undefined;
  readonly attempts: number;
  /** The time since an admin started or resumed the restore. */
  readonly ageMs: Millis;
  /** The names of the nodes that were online when the restore was planned, and are offline now. */
  readonly absent: readonly string[];
  /** The time since the restore was interrupted. */
  readonly waitedMs: Millis;
}

type Step = 'begin' | 'attempt';
type Context = StepContext<RestoreOrder, RestoreProgress>;

export function nextStep({ request }: RestoreOrder, observed: Observed): Next<Step> {
  const { isComplete, hasBegun, failure, attempts, ageMs, absent, waitedMs } = observed;
  const stop = (why: string): Next<Step> => ({ kind: 'stop', fault: new Fault(errors.restoreUnfinished, why) });
  if (isComplete) return { kind: 'done' };
  if (failure !== undefined) return stop(failure);
  if (attempts >= LIMITS.restoreAttemptsMax) return stop(`it was interrupted ${attempts} times`);
  if (subjectOf(request) !== undefined && ageMs > LIMITS.resumeMsMax)
    return stop('it began more than a day ago, and would replace what the app has stored since');
  if (!hasBegun) return { kind: 'step', step: 'begin', text: 'noting the present data' };
  if (attempts > 0 && absent.length > 0 && waitedMs < LIMITS.resumeWaitMs)
    return { kind: 'wait', text: absent.join(', '), isBlocked: true };
  return { kind: 'step', step: 'attempt', text: `copying from ${request.from}` };
}

async function check(order: RestoreOrder, acting: Platform): Promise<void> {
  const { plans, restores } = await acting.use('backups');
  const plan = plans.find(order.plan);
  if (plan.hasEnded === true || canonicalJson(plans.orderOf(plan)) !== canonicalJson(order))
    throw new Fault(errors.restoreUnfinished, 'that is not the plan which the node has made', {
      next: 'Restore again.',
    });
  const rivals = restores
    .all()
    .filter(({ id, request }) => id !== order.plan && overlap([restoreLock(request)], [restoreLock(order.request)]));
  const running = rivals.find((each) => restores.isRunning(each));
  if (running !== undefined)
    throw new Fault(errors.backupFolderBusy, `${describeRestore(running.request)} is under way`, {
      next: adviceForRunning(running.id, subjectOf(running.request)),
    });
  // The remaining rivals have stopped, or their node is off. Resuming one of them would undo this restore.
  for (const { id, request, failure } of rivals) {
    // A stopped whole restore may stay, because it does not change an app that exists.
    const mayStay = failure !== null && subjectOf(request) === undefined && subjectOf(order.request) !== undefined;
    if (!mayStay) await restores.cancel(id);
  }
  await plans.confirm(plan);
}

async function observe({ id, input, platform, startedAt, privateData, checkpoint }: Context): Promise<Observed> {
  const { members, clock } = platform;
  const { plans } = await platform.use('backups');
  const isInherited = privateData !== undefined && !plans.has(input.plan);
  const plan = isInherited ? plans.add(inheritedPlan(input, privateData as FixedPlan)) : plans.find(input.plan);
  const { stored } = plan;
  if (checkpoint !== undefined && input.planDigest !== undefined) mergeProgress(stored, checkpoint);
  const isNew = stored.startedAt !== startedAt;
  const isResumed = isNew && stored.startedAt !== undefined;
  if (isResumed) Object.assign(stored, { attempts: 0, confirmedAt: startedAt, failure: undefined });
  stored.startedAt = startedAt;
  stored.confirmedAt ??= startedAt;
  plan.operation = id;
  if (isNew) await plans.confirm(plan);
  plan.interruptedAt ??= clock.mono();
  const isComplete = plan.result !== undefined && faultIn(plan.result) === undefined;
  if (!isComplete) plan.result = undefined;
  const isAbsent = (node: string): boolean => !members.online().some(({ aid }) => aid === node);
  return {
    isComplete,
    hasBegun: stored.before !== undefined,
    failure: stored.failure,
    attempts: stored.attempts,
    ageMs: clock.wall() - stored.confirmedAt,
    absent: stored.nodes.filter(isAbsent).flatMap((node) => members.get(node)?.name ?? []),
    waitedMs: clock.mono() - plan.interruptedAt,
  };
}

async function perform(step: Step, context: Context): Promise<void> {
  const parts = await context.platform.use('backups');
  const plan = parts.plans.find(context.input.plan);
  if (step === 'attempt') return attempt(parts, plan, context);
  plan.stored.before = { lastImport: await lastImportOf(parts.platform, plan.stored.request) };
  await parts.plans.confirm(plan);
}

export const restoreSteps: OperationSteps<RestoreOrder, Observed, Step, RestoreProgress> = {
  kind: restoreKind,
  checkpoint: restoreProgress,
  privateDataOf: async ({ plan }, acting) => fixedPlanOf((await acting.use('backups')).plans.find(plan).stored),
  ableNodes: async ({ request }, acting) => (await acting.use('secrets')).readers(secretOf(request.from)),
  check,
  observe,
  nextStep,
  perform,
};
