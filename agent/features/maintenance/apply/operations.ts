/** The steps of `robonet apply`. */
import { hash } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import * as z from 'zod';
import type { Envelope } from '#agent/lib/secrets/schemas.ts';
import type { OperationSteps, Platform } from '#agent/platform/feature.ts';
import { Fault } from '#core/errors/fault.ts';
import { errors } from './errors.ts';
import { type Application, application, TASKS_LABEL } from './kind.ts';
import { describeTask, performTask, type Task } from './tasks.ts';

interface Observed {
  /** Undefined once all are done. */
  readonly task: Task | undefined;
}

const steps: OperationSteps<Application, Observed, Task, number> = {
  kind: application,
  checkpoint: z.int(),
  async observe({ input, platform, checkpoint = 0 }) {
    if (checkpoint >= input.taskCount) await deleteTasks(input, platform);
    return { task: checkpoint >= input.taskCount ? undefined : (await tasksOf(input, platform))[checkpoint] };
  },
  nextStep: (_input, { task }) =>
    task === undefined ? { kind: 'done' } : { kind: 'step', step: task, text: describeTask(task) },
  async perform(task, context) {
    const done = context.checkpoint ?? 0;
    await performTask(task, context);
    await context.save(done + 1);
  },
  onCancel: deleteTasks,
};

async function tasksOf({ tasks, node }: Application, platform: Platform): Promise<readonly Task[]> {
  const { staging } = await platform.use('files');
  const bytes = await readFile(staging.pathOf(tasks, node)).catch((error: NodeJS.ErrnoException) =>
    error.code === 'ENOENT' ? undefined : Promise.reject(error),
  );
  const isIntact = bytes !== undefined && hash('sha256', bytes) === tasks;
  const text = isIntact
    ? (await platform.use('secrets')).open(TASKS_LABEL, JSON.parse(bytes.toString()) as Envelope)
    : undefined;
  if (text === undefined) throw new Fault(errors['RN-APPLY-001'], 'the uploaded files are missing or damaged');
  return JSON.parse(text) as Task[];
}

async function deleteTasks({ tasks, node }: Application, platform: Platform): Promise<void> {
  (await platform.use('files')).staging.remove(tasks, node);
}

export const operations: readonly OperationSteps[] = [steps];
