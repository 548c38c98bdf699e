/** What the store holds about workflows and their runs. */
import * as z from 'zod';
import { scheduledGraph } from './plans/graph-schema.ts';
import { authorSchema } from '#agent/platform/authority/author.ts';

export const storedValue = z.object({ name: z.string(), version: z.string(), bytes: z.int() });
export const skippedTimes = z.object({ count: z.int(), at: z.number().describe('the latest one'), why: z.string() });
const rules = z.literal(2).optional().describe('of its expressions; absent if an earlier release saved the workflow');

const attempt = z.object({
  node: z.string().nullable().describe('null until a node is chosen, and for steps that need none'),
  nodeId: z.string().nullable(),
  startedAt: z.number(),
  endedAt: z.number().nullable(),
  error: z.string().nullable(),
  task: z.string().optional().describe('for `robonet task`'),
  request: z.string().optional().describe('the high-risk request, for `robonet audit`'),
  fallback: z.literal(true).optional(),
  isStdoutStored: z
    .literal(true)
    .optional()
    .describe('its standard output went to a stored file, so the log leaves it out'),
  lost: z.literal(true).optional().describe('its node became unreachable, so it does not count as a retry'),
});

export const stepRecord = z.object({
  state: z.enum(['pending', 'waiting', 'running', 'succeeded', 'failed', 'skipped', 'cancelled']),
  note: z.string().nullable().describe('what it waits for, or why it ended as it did'),
  attempts: z.array(attempt),
  output: z.unknown().optional(),
  outputDropped: z.literal(true).optional().describe('the output was too large to keep'),
  outputObject: storedValue.optional().describe('where the object store holds that output, as JSON'),
  stored: z.record(z.string(), z.string()).optional().describe('the versions of the files that it uploaded, by name'),
  question: z.string().optional().describe('set while it waits for approval'),
  items: z.int().optional().describe('the number of `for_each` items'),
  batches: z
    .object({ items: z.int(), failed: z.int(), firstError: z.string().nullable(), done: z.array(storedValue) })
    .optional()
    .describe('instead of `items` for a long list: the results of its finished batches are in the object store'),
  blocked: z.literal(true).optional().describe('skipped because an earlier step failed'),
  reused: z.literal(true).optional().describe('the result comes from the run that was retried'),
  digest: z.string().optional().describe('of the step with its values filled in'),
  order: z.int().optional().describe('its place among the finished steps'),
});

export const runRecord = z.object({
  id: z.string(),
  workflow: z.string(),
  version: z.string().describe('a hash of the definition; a run keeps it to its end'),
  state: z.enum(['running', 'succeeded', 'failed', 'cancelled']),
  inputs: z.record(z.string(), z.string()),
  trigger: z.looseObject({ kind: z.string() }).describe('`manual` or the kind of trigger, with its details'),
  origin: z.string().describe('the id of the node that it was submitted to'),
  author: authorSchema.optional().describe('who started it, or saved its trigger; its steps act with their rights'),
  rules,
  retry: z.object({ of: z.string(), from: z.string().nullable() }).nullable(),
  startedAt: z.number(),
  endedAt: z.number().nullable(),
  bytes: z.int().describe('the size of its history, once it has ended'),
});

export const activeRecord = z.object({ workflow: z.string(), cancelledBy: z.string().nullable() });
export const decisionRecord = z.object({ approved: z.boolean(), by: z.string(), author: authorSchema.optional() });

/** The sentence and plan that a schedule was made from, and the machines that its node names referred to. */
export const scheduleRecord = z.object({
  id: z.string(),
  sentence: z.string(),
  steps: scheduledGraph,
  meant: z.object({ mesh: z.string().nullable(), nodes: z.array(z.object({ name: z.string(), aid: z.string() })) }),
});

export const savedRecord = z.object({
  version: z.string(),
  origin: z.string(),
  /** The default time zone of the workflow's triggers. */
  zone: z.string(),
  savedAt: z.number(),
  schedule: scheduleRecord.optional(),
  rules,
  author: authorSchema.optional(),
});

/**
 * A trigger's progress. It has handled everything up to the time `position`, and the later events in `seen`, each given
 * by its time and id.
 */
export const cursorRecord = z.object({ position: z.number(), seen: z.array(z.tuple([z.number(), z.string()])) });

/** The last result of a saved workflow. The field names and values are those of `robonet schedule --json`. */
export const statusRecord = z.object({
  last: z
    .object({
      state: z.enum(['well', 'told', 'failed']),
      text: z.string(),
      nodes: z.array(z.string()),
      at: z.number(),
      tookMs: z.number(),
    })
    .nullable(),
  /** The notification that `robonet status` shows; null if there is none. */
  told: z.object({ since: z.number(), text: z.string() }).nullable(),
  /** The latest event about the workflow, which every node adds to its event log once. */
  event: z.object({ id: z.string(), code: z.string(), text: z.string(), at: z.number().optional() }).nullable(),
  skipped: skippedTimes.optional(),
});

export type StoredValue = z.output<typeof storedValue>;
export type Attempt = z.output<typeof attempt>;
export type StepRecord = z.output<typeof stepRecord>;
export type RunRecord = z.output<typeof runRecord>;
export type ScheduleRecord = z.output<typeof scheduleRecord>;
export type SavedRecord = z.output<typeof savedRecord>;
export type Cursor = z.output<typeof cursorRecord>;
export type Status = z.output<typeof statusRecord>;

export const NO_STATUS: Status = { last: null, told: null, event: null };
export const PENDING: StepRecord = { state: 'pending', note: null, attempts: [] };

export function isFinished({ state }: Pick<StepRecord, 'state'>): boolean {
  return state !== 'pending' && state !== 'waiting' && state !== 'running';
}

/**
 * The suffix of the record key of a compensation. A step's key is `NAME`, or `NAME[0]` for an item; its compensation's
 * key adds this suffix.
 */
export const COMPENSATION = ':compensate';

export function itemKey(step: string, index: number): string {
  return `${step}[${String(index)}]`;
}

/** A schedule that only one node holds, with its progress. */
export interface LocalSchedule
  extends z.output<typeof scheduleRecord>, Pick<z.output<typeof statusRecord>, 'last' | 'told'> {
  readonly zone: string;
  readonly addedAt: number;
  /** The time up to which all scheduled times have been handled. */
  readonly served: number;
}
