/** What the workflows commands print with `--json`, and what the API returns. */
import * as z from 'zod';
import { defineOutputs } from '#agent/platform/documents/outputs.ts';
import { found, queryOutcome, steps } from '#agent/platform/documents/results.ts';
import { documentOf, flag, millis, name, text, wall } from '#agent/platform/documents/shared.ts';
import { approvalView, logView, runView, workflowView } from './contract.ts';
import { scheduleDraft } from './public/outputs.ts';
import { runRecord } from './public/records.ts';

const scheduleFields = {
  id: text.describe('its plan ID'),
  sentence: text.describe('the original sentence; the steps are what runs'),
  steps,
  when: text.describe('as text, in the time zone in which it was added'),
  nextAt: wall,
  suspended: text.optional().describe('why it will not run at `nextAt`'),
  running: flag,
  last: z
    .strictObject({
      state: z.enum(['well', 'told', 'failed']).describe('`told`: its notification condition is met'),
      text,
      nodes: z.array(name).describe('the nodes concerned'),
      at: wall,
      tookMs: millis,
    })
    .nullable(),
  told: z
    .strictObject({ since: wall, text })
    .nullable()
    .describe('shown in `robonet status` until a run finds nothing, or `schedule dismiss`'),
};

export const documents = {
  workflow: documentOf('workflow', workflowView.shape).describe(
    '`workflow apply`, `workflow remove`, `workflow restore`, `workflow adopt`',
  ),
  'workflow-check': documentOf('workflow-check', {
    definition: z.unknown().describe('the file as it was read'),
    steps: z.array(z.strictObject({ name: text, after: z.array(text) })),
    meshChecked: flag.describe('false if no agent answered'),
    triggers: z.array(
      z.strictObject({ trigger: text, timezone: text, next: z.array(z.number()).describe('its next five times') }),
    ),
    warnings: z.array(text),
  }).describe('`workflow check`'),
  'workflow-run': documentOf('workflow-run', runView.shape).describe(
    '`workflow run`, `workflow show`, `workflow retry`, `workflow cancel`',
  ),
  'workflow-list': documentOf('workflow-list', { workflows: z.array(workflowView), runs: z.array(runRecord) }).describe(
    '`workflow list`',
  ),
  'workflow-log': documentOf('workflow-log', logView.shape).describe('`workflow logs`, one for each piece of output'),
  'workflow-approval': documentOf('workflow-approval', { ...approvalView.shape, approved: flag }).describe(
    '`workflow approve`, `workflow reject`',
  ),
  'workflow-file': documentOf('workflow-file', { path: text, definition: z.unknown() }).describe('`do --save`'),
  schedule: documentOf('schedule', { ...scheduleFields, ...found }).describe(
    '`schedule show`, `schedule run`, `schedule remove`, `schedule dismiss`, `do` with a schedule',
  ),
  schedules: documentOf('schedules', { schedules: z.array(z.strictObject(scheduleFields)) }).describe('`schedule`'),
} as const;

const schedule = z.strictObject(scheduleFields);

export const outputs = defineOutputs({
  'schedule-draft': scheduleDraft,
  'schedule-add': schedule,
  schedules: z.array(schedule),
  schedule: z.strictObject({
    schedule,
    answers: z.array(z.tuple([text.describe('the query'), z.array(queryOutcome)])).nullable(),
  }),
  'schedule-run': schedule,
  'schedule-dismiss': schedule,
  'schedule-remove': schedule,
});
