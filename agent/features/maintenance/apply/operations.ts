/** The steps of `robonet apply`. */
import { hash } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import * as z from 'zod';
import type { Envelope } from '#agent/lib/secrets/schemas.ts';
import type { OperationSteps, Platform } from '#agent/platform/feature.ts';
import { isTransient } from '#agent/platform/operations/rules.ts';
import type { Salted } from '#agent/platform/operations/signature.ts';
import { NOTHING_CHANGED } from '#core/errors/fault-entry.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import { errors } from './errors.ts';
import { type Application, application, TASKS_LABEL } from './kind.ts';
import { describeTask, performTask, type Task } from './tasks.ts';

/** The most skipped tasks that a failure message names. */
const SKIPPED_MAX = 20;

/**
 * Performs one task per step. The checkpoint is the number of finished tasks, and the observed state is the remaining
 * tasks.
 */
const steps: OperationSteps<Application, readonly Task[], { task: Task; later: readonly Task[] }, number> = {
  kind: application,
  checkpoint: z.int().min(0),
  privateDataOf: takeUpload,
  observe: ({ privateData, checkpoint = 0 }) => (privateData as Salted<readonly Task[]>).value.slice(checkpoint),
  nextStep: (_input, [task, ...later]) =>
    task === undefined ? { kind: 'done' } : { kind: 'step', step: { task, later }, text: describeTask(task) },
  async perform({ task, later }, context) {
    const done = context.checkpoint ?? 0;
    await performTask(task, context).catch((error: unknown) => {
      throw isFault(error) && !isTransient(error) ? withSkipped(error, later) : error;
    });
    await context.save(done + 1);
  },
};

/** Adds the tasks that were skipped to the fault's message, so that `status` names them too. */
function withSkipped(fault: Fault, later: readonly Task[]): Fault {
  const skipped = later.filter((task) => task.kind !== 'skills' && !(task.kind === 'deploy' && task.isUnchanged));
  if (skipped.length === 0) return fault;
  const more = skipped.length > SKIPPED_MAX ? `, and ${skipped.length - SKIPPED_MAX} more` : '';
  const names = skipped.slice(0, SKIPPED_MAX).map(describeTask).join(', ');
  return new Fault(fault, `${fault.message} (skipped: ${names}${more})`, { cause: fault });
}

async function takeUpload({ tasks, node }: Application, platform: Platform): Promise<unknown> {
  const { staging } = await platform.use('files');
  const bytes = await readFile(staging.pathOf(tasks, node)).catch((error: NodeJS.ErrnoException) =>
    error.code === 'ENOENT' ? undefined : Promise.reject(error),
  );
  const isIntact = bytes !== undefined && hash('sha256', bytes) === tasks;
  const text = isIntact
    ? (await platform.use('secrets')).open(TASKS_LABEL, JSON.parse(bytes.toString()) as Envelope)
    : undefined;
  if (text === undefined)
    throw new Fault(errors.applyNeedsAnotherRun, 'the uploaded files are missing or damaged', NOTHING_CHANGED);
  staging.remove(tasks, node);
  return JSON.parse(text);
}

export const operations: readonly OperationSteps[] = [steps];
