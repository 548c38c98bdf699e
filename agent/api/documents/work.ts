/** Documents of tasks, questions and sentences. */
import * as z from 'zod';
import { aid, count, documentOf, flag, millis, name, text, wall } from '#agent/platform/documents/shared.ts';

const party = z.strictObject({ aid, name });
const taskFields = {
  id: text.describe('16 hexadecimal digits'),
  command: z.array(text),
  state: z
    .enum(['waiting', 'running', 'done', 'cancelled', 'timeout', 'overflow', 'unknown'])
    .describe('`unknown`: the node that ran it fell silent; only what is marked as repeatable is run again'),
  node: party.describe('where it ran; while it waits, where it does'),
  by: party.describe('where it was asked for'),
  exitCode: count.nullable().describe("of the command; 128 and the signal's number where a signal ended it"),
  reason: text.nullable().describe('why it ended, where it did not end by itself'),
  startedAt: wall,
  tookMs: millis.nullable(),
  outputBytes: count,
  attempt: count.describe('more than 1 where a node was lost that ran it'),
  position: count.nullable().describe('place in the queue, from 1 on'),
};

const answerRows = z.array(z.record(text, z.union([text, count, z.null()]))).describe('`robonet ask --help`');
const placement = z.strictObject({
  candidates: z
    .array(z.strictObject({ aid, name, score: count, merits: z.record(text, count).describe('points by reason'), busyPercent: count.nullable() }))
    .describe('the best first'),
  fitting: count.describe('nodes that have all that is needed'),
  deciding: text.describe('why the first and not the second'),
});

const steps = z.array(z.looseObject({ kind: z.enum(['schedule', 'query', 'scatter', 'gather', 'filter', 'rank', 'synthesize', 'act', 'tell']) }));
const found = {
  answers: z.array(z.strictObject({ question: text, answers: z.array(z.strictObject({ ...party.shape, rows: answerRows })) })).optional(),
  nodes: z
    .array(z.strictObject({ ...party.shape, values: z.array(text).describe('what speaks for it') }))
    .optional()
    .describe('those that fit, where the sentence asks which'),
  anomalies: z.array(z.strictObject({ name, text })).optional().describe('what sets a node apart, where that is asked for'),
  failed: z.array(z.strictObject({ ...party.shape, why: text })).optional(),
  silent: z.array(z.strictObject({ ...party.shape, why: text })).optional(),
};
const scheduleFields = {
  id: text.describe('the number of its plan'),
  sentence: text.describe('as it was said; what runs are the steps'),
  steps,
  when: text.describe('in words, by the time of day of this machine'),
  nextAt: wall,
  running: flag,
  last: z
    .strictObject({
      state: z.enum(['well', 'told', 'failed']).describe('`told`: what it is to tell of has happened'),
      text,
      nodes: z.array(name).describe('whom that is about'),
      at: wall,
      tookMs: millis,
    })
    .nullable(),
  told: z.strictObject({ since: wall, text }).nullable().describe('stands in `robonet status` until a run ends well or `schedule dismiss`'),
};

export const workDocuments = {
  schedule: documentOf('schedule', { ...scheduleFields, ...found }).describe(
    '`schedule show`, `schedule run`, `schedule remove`, `schedule dismiss`, `do` with a schedule',
  ),
  schedules: documentOf('schedules', { schedules: z.array(z.strictObject(scheduleFields)) }).describe('`schedule`'),
  task: documentOf('task', {
    ...taskFields,
    placement: placement.optional().describe('`run`'),
    stdout: text.optional().describe('without `--follow`'),
    stderr: text.optional(),
    unreached: z.array(party).optional().describe('`task cancel`: who could not be told, and ends it when it is back'),
  }).describe('`run`, `task`, `task cancel`; `run --all --follow`: one for each node as it ends, then `task-results`'),
  'task-output': documentOf('task-output', { task: text, stream: z.enum(['stdout', 'stderr']), text }).describe(
    '`run --follow`, `task --follow`: one a line, then `task`',
  ),
  'task-results': documentOf('task-results', {
    results: z.array(z.strictObject({ ...taskFields, stdout: text, stderr: text })),
    refused: z.array(z.strictObject({ ...party.shape, why: text })).describe('where it did not begin'),
    silent: z.array(z.strictObject({ ...party.shape, why: text })).describe('offline, or without an answer'),
    held: z.array(party).describe('did not get it, because it had failed on too many others'),
  }).describe('`run --all`, `run --nodes`'),
  'node-answer': documentOf('node-answer', { question: text, ...party.shape, rows: answerRows, left: count.describe('rows left out') }).describe(
    '`ask --follow`: one for each node that answers, then `answers`',
  ),
  answers: documentOf('answers', {
    question: text,
    answers: z.array(z.strictObject({ ...party.shape, rows: answerRows, left: count.describe('rows left out') })),
    failed: z.array(z.strictObject({ ...party.shape, why: text })).describe('who refused'),
    silent: z.array(z.strictObject({ ...party.shape, why: text })).describe('who did not answer in time'),
    anomalies: z.array(z.strictObject({ name, text })).describe('what sets a node apart; empty where fewer than three answered'),
  }).describe('`ask`'),
  sentence: documentOf('sentence', {
    sentence: text,
    id: text.describe('of the plan: the same sentence has the same one on every node'),
    steps: steps.describe('the plan'),
    outlook: z
      .strictObject({
        targets: z.array(name).describe('nodes that are meant now, before any condition'),
        questionCount: count.describe('questions to all of them together'),
        tookMsMax: millis.describe('what the slowest question may take'),
        turnCountMax: count.describe('machines that may have to do something'),
        risk: text.describe('class of that; `none` where it only asks'),
      })
      .optional()
      .describe('`--plan` without a schedule'),
    draft: z
      .strictObject({
        nextAt: wall.describe('when it would run first'),
        targets: z.array(name).describe('nodes that are meant now'),
        risk: text.describe('class of what machines are to do; `none` where it only asks'),
        needed: count.nullable().describe('approvals that each run takes'),
        voters: count,
        asksOthers: flag.describe('somebody else than this node has to agree each time'),
      })
      .optional()
      .describe('`--plan` with a schedule'),
    ...found,
  }).describe('`do`'),
  verbs: documentOf('verbs', {
    verbs: z.array(
      z.strictObject({
        name: text,
        kind: z.enum(['question', 'order']),
        summary: text,
        input: text.nullable().describe('what it is told besides the nodes'),
        output: text,
        needs: text.describe('what a machine must have'),
        risk: text.describe('its class'),
        approval: text.nullable().describe('its command in `robonet policy`; null where the mesh is not asked'),
      }),
    ),
  }).describe('`verbs`'),
  tasks: documentOf('tasks', { tasks: z.array(z.strictObject(taskFields)) }).describe('`tasks`'),
} as const;
