import * as z from 'zod';
import { scheduledGraph } from './public/plans/graph-schema.ts';
import { SCHEDULE_LIMITS } from './public/plans/limits.ts';
import { authorSchema } from '#agent/platform/authority/author.ts';
import type { Contract } from '#agent/platform/contract/contract.ts';
import { dependantsMethod } from '#agent/platform/authority/dependants.ts';
import { nothing } from '#agent/platform/contract/inputs.ts';
import { revertNodeMethod } from '#agent/platform/contract/revert.ts';
import { problem, versions, outcome } from './public/schemas.ts';
import { activity, ROLES, workflowSchema } from './public/definition.ts';
import { errors } from './public/errors.ts';
import { runRecord, skippedTimes, stepRecord } from './public/records.ts';
import type { Answers, ScheduleView } from './schedule.ts';
import type { Draft } from './public/schedule-draft.ts';

const reference = z.string().min(1).max(80);
const inputs = z.record(z.string().max(63), z.string().max(4_096)).default({});
const dryRun = z.boolean().default(false);

export const stepView = stepRecord.extend({
  name: z.string().describe('`NAME`, or `NAME[0]` for an item'),
  kind: z.string(),
  after: z.array(z.string()),
  depth: z.int().describe('the length of the longest path to it'),
  compensation: stepRecord.nullable(),
});
export const runView = runRecord.extend({
  coordinator: z.string().nullable(),
  cancelledBy: z.string().nullable().describe('set until the cancellation is complete'),
  steps: z.array(stepView).describe('in dependency order, each followed by its items'),
});
export const workflowView = z.object({
  name: z.string(),
  version: z.string(),
  description: z.string().nullable(),
  triggers: z.array(z.string()),
  nextAt: z.number().nullable(),
  author: z.string().nullable().optional().describe('who saved it; null if an older agent did'),
  skipped: skippedTimes.optional().describe('times at which a trigger started no run'),
  suspended: z.string().optional().describe('why its triggers start no run'),
  tiedTo: z.string().optional().describe('the only node that may start some of its steps'),
});
export const approvalView = z.object({ run: z.string(), workflow: z.string(), step: z.string(), message: z.string() });
export const logView = z.object({
  step: z.string(),
  attempt: z.int(),
  node: z.string().nullable(),
  stream: z.enum(['stdout', 'stderr']),
  text: z.string(),
});
const attemptId = z.object({ run: reference, key: z.string().max(100), number: z.int() });
const attemptRequest = attemptId.extend({
  version: reference,
  step: reference,
  role: z.enum(ROLES),
  versions: versions.optional(),
  activity,
  author: authorSchema.optional(),
  workflow: reference.optional(),
  reason: z.string(),
  timeoutMs: z.number(),
  isOutputUsed: z.boolean().optional(),
});
const attemptReport = z.object({ handle: z.string().nullable(), outcome: outcome.nullable() });
export const workflowGrant = z.object({
  workflow: reference,
  steps: z.string().describe('the steps and their privileges, for the approvers'),
  isSaved: z.boolean().describe('until the saved workflow is replaced or removed; otherwise for one run'),
  version: reference,
  digest: z.string().length(64).describe('of the definition and its inputs'),
  origins: z.array(z.string()).max(2).describe('the nodes that may start the steps'),
});
const grantRequest = z.object({ nodes: z.array(z.string()), input: workflowGrant });
const grantClaim = z.object({
  workflow: workflowSchema,
  inputs,
  request: attemptRequest,
  files: z.array(z.object({ name: z.string(), bytes: z.int(), isExecutable: z.boolean() })),
});

export type WorkflowGrant = z.output<typeof workflowGrant>;
export type GrantRequest = z.output<typeof grantRequest>;
export type GrantClaim = z.output<typeof grantClaim>;
export type StepView = z.output<typeof stepView>;
export type RunView = z.output<typeof runView>;
export type WorkflowView = z.output<typeof workflowView>;
export type ApprovalView = z.output<typeof approvalView>;
export type LogView = z.output<typeof logView>;
export type AttemptId = z.output<typeof attemptId>;
export type AttemptRequest = z.output<typeof attemptRequest>;
/**
 * The state of an attempt on its node. `handle` is the id of its task or high-risk request; `outcome` is null until it
 * ends.
 */
export type AttemptReport = z.output<typeof attemptReport>;

const scheduleNumber = z
  .string()
  .regex(/^[0-9a-f]{4,16}$/, { error: 'expected a 16-digit schedule ID or at least its first 4 digits' });

export const contract = {
  errors,
  highRiskCommands: {
    'workflows.grant': {
      summary: "Let a workflow's steps run with their grants and secrets.",
      risk: 'policy',
      input: workflowGrant,
    },
  },
  rpc: {
    'workflows.claim-grant': {
      summary: 'A token for one task of a step, if the voters approved its workflow for this node; otherwise null.',
      access: 'work',
      touches: 'unprotected',
      input: grantClaim,
      output: z.string().nullable(),
    },
    'workflows.attempt': {
      summary: 'Start an attempt of a step unless it was started before, and wait a while for its outcome.',
      access: 'work',
      touches: 'unprotected',
      input: attemptRequest.extend({ waitMs: z.int().min(0).max(10_000) }),
      output: attemptReport,
    },
    'workflows.may-start': {
      summary: "Whether the mesh's permit lets this node start a run's step that needs an admin.",
      access: 'work',
      risk: 'read',
      touches: 'unprotected',
      input: z.object({ run: reference, activity }),
      output: z.boolean(),
    },
    'workflows.permit': {
      summary: 'Let one run use the rights of the admin who signed this call.',
      access: 'work',
      touches: 'computed',
      input: z.object({
        run: reference,
        workflow: workflowSchema,
        version: reference,
        inputs,
        approved: z.array(reference).default([]),
      }),
      output: z.null(),
    },
    'workflows.stop': {
      summary: 'Stop an attempt, or keep it from starting.',
      access: 'work',
      touches: 'unprotected',
      input: attemptId,
      output: attemptReport,
    },
  },
  streams: {
    'workflows.answers': {
      summary: "The nodes' answers in the last run of a schedule, from the coordinator's memory.",
      access: 'read',
      touches: 'unprotected',
      input: z.object({ workflow: reference }),
      output: z.custom<Answers[number]>(),
    },
  },
  api: {
    'workflows.check': {
      summary: 'Find the mistakes in a workflow, and the needs that this mesh cannot meet.',
      role: 'viewer',
      risk: 'read',
      touches: 'unprotected',
      input: z.strictObject({
        definition: workflowSchema,
        inputs: inputs.unwrap().optional().describe('also check the steps that use these and the defaults'),
      }),
      output: z.array(problem),
    },
    'workflows.grant-request': {
      summary:
        'The input and nodes of the operation `workflows.grant` for a definition or a stored version; null if no step needs it.',
      role: 'viewer',
      risk: 'read',
      touches: 'unprotected',
      input: z.strictObject({ workflow: z.union([reference, workflowSchema]), inputs, isSaved: z.boolean() }),
      output: grantRequest.nullable(),
    },
    'workflows.run': {
      summary: 'Start a run of a definition, or of the saved workflow with this name.',
      role: 'user',
      risk: 'write',
      touches: 'unprotected',
      safeguard: 'transient',
      timeline: 'run workflows',
      isFrequent: true,
      input: z.strictObject({ workflow: z.union([reference, workflowSchema]), inputs, dryRun }),
      output: runView,
    },
    'workflows.apply': {
      summary: 'Save a workflow under its name and enable its triggers.',
      role: 'user',
      risk: 'write',
      touches: 'unprotected',
      safeguard: 'undo',
      timeline: 'save a workflow',
      input: z.strictObject({ definition: workflowSchema, dryRun }),
      output: workflowView,
    },
    'workflows.remove': {
      summary: 'Remove a saved workflow. Its unfinished runs continue.',
      role: 'user',
      risk: 'write',
      touches: 'unprotected',
      safeguard: 'undo',
      timeline: 'remove the workflow {name}',
      input: z.strictObject({ name: reference, dryRun }),
      output: workflowView,
    },
    'workflows.restore': {
      summary: 'Save a removed workflow again, or the version before the saved one. The caller becomes its author.',
      role: 'user',
      risk: 'write',
      touches: 'unprotected',
      safeguard: 'undo',
      timeline: 'restore the workflow {name}',
      input: z.strictObject({ name: reference, dryRun }),
      output: workflowView,
    },
    'workflows.adopt': {
      summary: 'Become the author of a saved workflow or schedule.',
      role: 'admin',
      risk: 'write',
      touches: 'unprotected',
      safeguard: 'undo',
      timeline: 'adopt the workflow {name}',
      input: z.strictObject({ name: reference, dryRun }),
      output: workflowView,
    },
    'workflows.revert-node': revertNodeMethod,
    'workflows.dependants': dependantsMethod,
    'workflows.list': {
      summary: 'Saved workflows and recent runs, newest first.',
      role: 'viewer',
      risk: 'read',
      touches: 'unprotected',
      input: z.strictObject({ name: reference.optional() }),
      output: z.object({ workflows: z.array(workflowView), runs: z.array(runRecord) }),
    },
    'workflows.show': {
      summary:
        "A run with all its steps. `run` is an id, the beginning of one, or a workflow's name for its latest run.",
      role: 'viewer',
      risk: 'read',
      touches: 'unprotected',
      input: z.strictObject({ run: reference }),
      output: runView,
    },
    'workflows.watch': {
      summary:
        'A run as it changes, until it ends. With `endOnly`, just its final state. With `mustSucceed`, any other end is an error.',
      role: 'viewer',
      risk: 'read',
      touches: 'unprotected',
      input: z.strictObject({
        run: reference,
        endOnly: z.boolean().default(false),
        mustSucceed: z.boolean().default(false),
      }),
      output: runView,
      streams: 'items',
    },
    'workflows.logs': {
      summary: 'What the steps of a run printed.',
      role: 'user',
      risk: 'read',
      touches: 'unprotected',
      input: z.strictObject({ run: reference, step: reference.optional() }),
      output: logView,
      streams: 'items',
    },
    'workflows.cancel': {
      summary: 'Stop the steps of a run, then run its compensations.',
      role: 'user',
      risk: 'write',
      touches: 'unprotected',
      safeguard: 'transient',
      timeline: 'cancel the run {run}',
      input: z.strictObject({ run: reference, dryRun }),
      output: runView,
    },
    'workflows.retry': {
      summary: 'Start a new run that reuses the unchanged results of a finished one.',
      role: 'user',
      risk: 'write',
      touches: 'unprotected',
      safeguard: 'transient',
      timeline: 'retry the run {run}',
      input: z.strictObject({
        run: reference,
        from: reference.optional(),
        definition: workflowSchema.optional(),
        inputs,
        dryRun,
      }),
      output: runView,
    },
    'workflows.approvals': {
      summary: 'The steps that wait for a person.',
      role: 'viewer',
      risk: 'read',
      touches: 'unprotected',
      input: nothing,
      output: z.array(approvalView),
    },
    'workflows.approve': {
      summary: 'Approve or reject a waiting step. `step` may be left out if only one waits.',
      role: 'user',
      risk: 'write',
      touches: 'unprotected',
      safeguard: 'transient',
      timeline: 'decide a step of the run {run}',
      input: z.strictObject({
        run: reference,
        step: reference.optional(),
        approved: z.boolean().default(true),
        dryRun,
      }),
      output: approvalView,
    },
    'schedule-draft': {
      summary: 'Preview a schedule.',
      role: 'viewer',
      risk: 'read',
      touches: 'unprotected',
      input: z.strictObject({ steps: scheduledGraph }),
      output: z.custom<Draft>(),
    },
    'schedule-add': {
      summary: 'Add a schedule.',
      role: 'admin',
      risk: 'write',
      touches: 'unprotected',
      safeguard: 'undo',
      timeline: 'add a schedule',
      input: z.strictObject({ sentence: z.string().max(SCHEDULE_LIMITS.sentenceCharactersMax), steps: scheduledGraph }),
      output: z.custom<ScheduleView>(),
    },
    schedules: {
      summary: 'List schedules.',
      role: 'viewer',
      risk: 'read',
      touches: 'unprotected',
      input: nothing,
      output: z.custom<readonly ScheduleView[]>(),
    },
    schedule: {
      summary: 'One schedule and its last results.',
      role: 'viewer',
      risk: 'read',
      touches: 'unprotected',
      input: z.strictObject({ schedule: scheduleNumber }),
      output: z.custom<{ readonly schedule: ScheduleView; readonly answers: Answers | null }>(),
    },
    'schedule-run': {
      summary: 'Run a schedule now.',
      role: 'admin',
      risk: 'write',
      touches: 'unprotected',
      safeguard: 'transient',
      timeline: 'run the schedule {schedule}',
      input: z.strictObject({ schedule: scheduleNumber }),
      output: z.custom<ScheduleView>(),
    },
    'schedule-dismiss': {
      summary: 'Dismiss the notification of a schedule.',
      role: 'user',
      risk: 'write',
      touches: 'unprotected',
      safeguard: 'undo',
      timeline: 'dismiss the notification of the schedule {schedule}',
      input: z.strictObject({ schedule: scheduleNumber }),
      output: z.custom<ScheduleView>(),
    },
    'schedule-remove': {
      summary: 'Remove a schedule.',
      role: 'admin',
      risk: 'write',
      touches: 'unprotected',
      safeguard: 'undo',
      timeline: 'remove the schedule {schedule}',
      input: z.strictObject({ schedule: scheduleNumber }),
      output: z.custom<ScheduleView>(),
    },
  },
  events: {
    WORKFLOW_FAILED: 'a run failed; a triggered one stays in the status until a run of that workflow succeeds',
    WORKFLOW_SAVED: 'a workflow or schedule was saved; `robonet workflow restore` brings back the version before',
    WORKFLOW_REMOVED: 'a workflow or schedule was removed; `robonet workflow restore` brings it back',
    WORKFLOW_REVERTED: "`robonet sentinel undo` reverted a node's change to a workflow",
    WORKFLOW_SUSPENDED:
      "a workflow's triggers start nothing, because its author has lost their rights; adopt or remove it",
    WORKFLOW_TIED_TO_NODE:
      "a workflow's admin steps run only on a node that is often off; adopt it with an admin's key",
    WORKFLOW_NO_AUTHOR:
      'an older agent saved a workflow with steps that need an admin, so no revocation ends them; adopt it',
    WORKFLOW_MISSED:
      'a time was skipped: the run before it had not ended, or no coordinator was running and the trigger has `catch_up: none`',
    WORKFLOWS_STALLED:
      'the coordinator cannot write to the store, for example because it is full; runs continue when it can',
    WORKFLOW_APPROVAL: 'a step waits for `robonet workflow approve` or `reject`',
    SCHEDULE_RAN: 'a schedule ran with a different result than last time; see `robonet schedule show`',
    SCHEDULE_TELLS:
      'the condition of a schedule is met; it stays in the status until a run finds nothing, or `robonet schedule dismiss`',
    SCHEDULE_FAILED: 'a run of a schedule failed; the event says why, and it runs again at its next time',
    SCHEDULE_MISSED:
      'a time of a schedule was skipped: the run before it had not ended, or no coordinator was running for an action',
    SCHEDULES_DAMAGED: 'the file of schedules is damaged; the event says how many are left. Add the missing ones again',
  },
} as const satisfies Contract;

declare module '#agent/platform/contract/contract.ts' {
  interface Contracts {
    workflows: typeof contract;
  }
}
