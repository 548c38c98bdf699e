/** One step of the apply operation: a task, and the deployments of new apps that may run at the same time. */
import type { OperationEvent } from '#agent/platform/contract/operation.ts';
import { forEachLimited } from '#agent/platform/control/concurrency.ts';
import { isTransient } from '#agent/platform/operations/rules.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { APPLY_LIMITS as LIMITS } from './limits.ts';
import { type Context, describeTask, type InTurn, performTask, type Task } from './tasks.ts';

/** The most skipped tasks that a failure message names. */
const SKIPPED_MAX = 20;

export interface Step {
  /** Never empty. */
  readonly tasks: readonly Task[];
  readonly later: readonly Task[];
}

/** Ends a task that has not changed anything yet, because another has failed. */
class Skipped extends Error {}

export function firstStepOf(remaining: readonly Task[]): Step {
  const next = remaining.findIndex((task, index) => index > 0 && !(task.kind === 'deploy' && task.isConcurrent));
  const count = next === -1 ? remaining.length : next;
  return { tasks: remaining.slice(0, count), later: remaining.slice(count) };
}

export function describeStep({ tasks }: Step): string {
  const first = describeTask(tasks[0] as Task);
  const others = tasks.length - 1;
  return others === 0 ? first : `${first} and ${others} more ${others === 1 ? 'app' : 'apps'}`;
}

/**
 * Performs a step's tasks. They commit one at a time in the file's order, so that at most one image download or
 * approval is under way, and only their plans and rollouts overlap. After a failure no further task commits, and those
 * that have committed are followed to their end.
 */
export async function performStep({ tasks, later }: Step, context: Context): Promise<void> {
  const doneBefore = context.checkpoint ?? 0;
  const finished = new Set<Task>();
  const failures = new Map<Task, unknown>();
  let lastTurn = Promise.resolve();
  await forEachLimited(tasks, LIMITS.concurrentAppsMax, async (task) => {
    if (failures.size > 0) return;
    const previousTurn = lastTurn;
    const turn = Promise.withResolvers<void>();
    lastTurn = turn.promise;
    const inTurn: InTurn = async (commit) => {
      await previousTurn;
      if (failures.size > 0) throw new Skipped();
      const result = await commit();
      turn.resolve();
      return result;
    };
    try {
      await performTask(task, tasks.length === 1 ? context : naming(task, context), inTurn);
      finished.add(task);
      const unfinished = tasks.findIndex((each) => !finished.has(each));
      await context.save(doneBefore + (unfinished === -1 ? tasks.length : unfinished));
    } catch (error) {
      // A plan that fails early does not keep the tasks before it from their commits.
      await previousTurn;
      if (!(error instanceof Skipped)) failures.set(task, error);
    } finally {
      turn.resolve();
    }
  });
  if (failures.size === 0) return;
  const errors = tasks.flatMap((task) => (failures.has(task) ? [failures.get(task)] : []));
  const [first = errors[0], ...others] = errors.filter((error) => !isTransient(error));
  if (!isFault(first) || isTransient(first)) throw first;
  const skipped = [...tasks.filter((task) => !finished.has(task) && !failures.has(task)), ...later];
  const message = [first, ...others].map(messageOf).join('; ') + describeSkipped(skipped);
  throw new Fault(first, message, { cause: first });
}

/** Returns a context that puts the app's name before each note, because the notes of several apps are mixed. */
function naming(task: Task, context: Context): Context {
  if (task.kind !== 'deploy') return context;
  const emit = (event: OperationEvent): void =>
    context.emit(event.kind === 'note' ? { ...event, text: `${task.request.name}: ${event.text}` } : event);
  return { ...context, emit };
}

/** The skipped tasks are part of the fault's message, so that `status` names them too. */
function describeSkipped(tasks: readonly Task[]): string {
  const skipped = tasks.filter((task) => task.kind !== 'skills' && !(task.kind === 'deploy' && task.isUnchanged));
  if (skipped.length === 0) return '';
  const more = skipped.length > SKIPPED_MAX ? `, and ${skipped.length - SKIPPED_MAX} more` : '';
  return ` (skipped: ${skipped.slice(0, SKIPPED_MAX).map(describeTask).join(', ')}${more})`;
}
