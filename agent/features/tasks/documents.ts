/** What the tasks commands print with `--json`. */
import * as z from 'zod';
import { party } from '#agent/platform/documents/results.ts';
import { aid, count, documentOf, fingerprint, millis, name, text, wall } from '#agent/platform/documents/shared.ts';
import { grantList } from './contract.ts';

const heldTask = z.strictObject({ id: text, command: text, by: name.describe('node that asked for it') });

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

const placement = z.strictObject({
  candidates: z
    .array(z.strictObject({ aid, name, score: count, merits: z.record(text, count).describe('points by reason'), busyPercent: count.nullable() }))
    .describe('the best first'),
  fitting: count.describe('nodes that have all that is needed'),
  deciding: text.describe('why the first and not the second'),
});

export const documents = {
  drain: documentOf('drain', {
    aid,
    fingerprint,
    name,
    stage: z
      .enum(['in-service', 'tasks', 'vote', 'done', 'cut-short'])
      .describe('what it still has to give away; `done`: safe to unplug; `cut-short`: it went before that, and `account` has what was put at risk'),
    account: z
      .strictObject({
        since: wall,
        vote: z.enum(['none', 'held', 'only']),
        running: z.array(heldTask).describe('tasks that run there'),
        results: z.array(heldTask).describe('tasks whose result no other node has'),
        more: count.describe('tasks that are not named'),
        stored: z.strictObject({ bytes: count, hasRecords: z.boolean(), hasKey: z.boolean() }).optional().describe('what the object store still needs it for'),
      })
      .nullable()
      .describe('what it holds alone; null where this node was not told'),
  }).describe('`node drain`'),
  task: documentOf('task', {
    ...taskFields,
    placement: placement.optional().describe('`run`'),
    stdout: text.optional().describe('without `--follow`'),
    stderr: text.optional(),
    unreached: z.array(party).optional().describe('`task cancel`: who could not be told, and ends it when it is back'),
  }).describe('`run`, `task`, `task cancel`; `run --all --follow`: one for each node as it ends, then `task-results`'),
  'task-grant': documentOf('task-grant', { skill: text, nodes: z.array(text) }).describe('`task grant`, `task revoke`'),
  'task-grants': documentOf('task-grants', grantList.shape).describe('`task grants`'),
  'task-output': documentOf('task-output', { task: text, stream: z.enum(['stdout', 'stderr']), text }).describe(
    '`run --follow`, `task --follow`: one a line, then `task`',
  ),
  'task-results': documentOf('task-results', {
    results: z.array(z.strictObject({ ...taskFields, stdout: text, stderr: text })),
    refused: z.array(z.strictObject({ ...party.shape, why: text })).describe('where it did not begin'),
    silent: z.array(z.strictObject({ ...party.shape, why: text })).describe('offline, or without an answer'),
    held: z.array(party).describe('did not get it, because it had failed on too many others'),
  }).describe('`run --all`, `run --nodes`'),
  tasks: documentOf('tasks', { tasks: z.array(z.strictObject(taskFields)) }).describe('`tasks`'),
} as const;
