/** The changes to runs and schedules. */
import * as z from 'zod';
import { defineChange, methodChange, type Outcome, type Plan } from '#agent/platform/changes/change.ts';
import type { Api, ApiCaller, OutputOf } from '#agent/platform/contract/contract.ts';
import { inTerminal } from '#core/errors/advice.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import type { ApprovalView, RunView } from './contract.ts';
import { isScheduledSentence } from './next-runs.ts';
import { planWords } from './public/schedule-words.ts';
import type { ScheduleView } from './schedule.ts';
import { adoptWorkflow, removeWorkflow, restoreWorkflow, saveWorkflow } from './public/saved-changes.ts';

const scheduleInput = z.strictObject({ schedule: z.string().describe('its ID, or the beginning of it') });

export const startRun = methodChange({
  method: 'workflows.run',
  summary: 'Run a workflow.',
  steps: (run) => [`run ${run.workflow}: ${stepNames(run)}`],
  outcome: ({ workflow }) => ({ message: `${workflow} has started.` }),
});

export const retryRun = methodChange({
  method: 'workflows.retry',
  summary: 'Run a workflow again, reusing the results of unchanged steps.',
  steps: (run, { from }) => [
    `retry run ${run.retry?.of ?? ''}${from === undefined ? '' : ` from ${from}`} with version ${run.version}, reusing unchanged results: ${stepNames(run)}`,
  ],
  outcome: ({ workflow }) => ({ message: `${workflow} has started again, and reuses the results of unchanged steps.` }),
});

export const cancelRun = methodChange({
  method: 'workflows.cancel',
  summary: 'Stop a run, then undo its finished steps.',
  steps: ({ id, workflow }) => [`stop run ${id} of ${workflow}, and run the compensations of its finished steps`],
  outcome: ({ workflow }) => ({ message: `${workflow} is being cancelled.` }),
});

export const decideStep = methodChange({
  method: 'workflows.approve',
  summary: 'Approve or reject a waiting step.',
  steps: (question, { approved = true }) => [`${approved ? 'approve' : 'reject'} ${questionWords(question)}`],
  outcome: (question, { approved = true }) => ({
    message: `${approved ? 'approved' : 'rejected'} ${questionWords(question)}`,
    result: { ...question, approved },
  }),
});

export const runScheduleNow = defineChange({
  name: 'workflows.run-schedule',
  summary: 'Run a schedule now.',
  method: 'schedule-run',
  input: scheduleInput,
  plan: ({ schedule }, { api }) => planSchedule(api, schedule, ({ steps }) => `run this now: ${planWords(steps)}`),
  async run({ id, steps }, { api }): Promise<Outcome<ScheduleView>> {
    const result = await api.call('schedule-run', { schedule: id });
    const needsApproval = steps.some(({ kind }) => kind === 'act');
    const hints = needsApproval
      ? ['approval requested; `robonet requests` shows whether it needs a manual approval']
      : [];
    return { message: 'The schedule has started.', hints, result };
  },
});

export const dismissSchedule = defineChange({
  name: 'workflows.dismiss-schedule',
  summary: 'Clear the notification of a schedule from the status.',
  method: 'schedule-dismiss',
  input: scheduleInput,
  plan: ({ schedule }, { api }) =>
    planSchedule(api, schedule, ({ id }) => `clear the notification of schedule ${id.slice(0, 8)} from the status`),
  run: async ({ id }, { api }) => ({
    message: 'dismissed; it returns if a later run finds the same',
    result: await api.call('schedule-dismiss', { schedule: id }),
  }),
});

export const removeSchedule = defineChange({
  name: 'workflows.remove-schedule',
  summary: 'Remove a schedule.',
  method: 'schedule-remove',
  input: scheduleInput,
  plan: ({ schedule }, { api }) =>
    planSchedule(api, schedule, ({ id, sentence }) => `remove schedule ${id.slice(0, 8)}, "${sentence}"`),
  run: async ({ id, sentence }, { api }) => ({
    message: `removed: "${sentence}"`,
    result: await api.call('schedule-remove', { schedule: id }),
  }),
});

export const changes = [
  startRun,
  retryRun,
  cancelRun,
  decideStep,
  saveWorkflow,
  adoptWorkflow,
  restoreWorkflow,
  removeWorkflow,
  runScheduleNow,
  dismissSchedule,
  removeSchedule,
];

export async function findSchedule(
  api: ApiCaller,
  name: string,
  options: { readonly signal?: AbortSignal } = {},
): Promise<OutputOf<Api['schedule']>> {
  if (isScheduledSentence(name))
    throw new Fault(ERROR_CODE.invalidCommandLine, `${name} is a workflow`, {
      next: inTerminal(`Use \`robonet workflow show ${name}\` or \`robonet workflow remove ${name}\`.`),
    });
  return api.call('schedule', { schedule: name }, options);
}

async function planSchedule(
  api: ApiCaller,
  name: string,
  stepOf: (schedule: ScheduleView) => string,
): Promise<Plan<ScheduleView>> {
  const { schedule } = await findSchedule(api, name);
  return { steps: [stepOf(schedule)], resolved: schedule };
}

function stepNames({ steps }: RunView): string {
  return steps.map(({ name }) => name).join(', ');
}

function questionWords({ step, run, message }: ApprovalView): string {
  return `step ${step} of run ${run}: ${message}`;
}
