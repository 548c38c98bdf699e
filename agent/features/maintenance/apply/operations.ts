/** The steps of `robonet apply`. */
import { hash } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import * as z from 'zod';
import type { Envelope } from '#agent/lib/secrets/schemas.ts';
import type { OperationSteps, Platform } from '#agent/platform/feature.ts';
import type { Salted } from '#agent/platform/operations/signature.ts';
import { NOTHING_CHANGED } from '#core/errors/fault-entry.ts';
import { Fault } from '#core/errors/fault.ts';
import { errors } from './errors.ts';
import { type Application, application, TASKS_LABEL } from './kind.ts';
import { describeStep, firstStepOf, performStep, type Step } from './step.ts';
import type { Task } from './tasks.ts';

/** The checkpoint is the number of finished tasks, and the observed state is the remaining tasks. */
const steps: OperationSteps<Application, readonly Task[], Step, number> = {
  kind: application,
  checkpoint: z.int().min(0),
  privateDataOf: takeUpload,
  observe: ({ privateData, checkpoint = 0 }) => (privateData as Salted<readonly Task[]>).value.slice(checkpoint),
  nextStep(_input, remaining) {
    if (remaining.length === 0) return { kind: 'done' };
    const step = firstStepOf(remaining);
    return { kind: 'step', step, text: describeStep(step) };
  },
  perform: performStep,
};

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
