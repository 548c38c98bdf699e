/** What the tasks commands print with `--json`, and what the API returns. */
import * as z from 'zod';
import { defineOutputs, requested } from '#agent/platform/documents/outputs.ts';
import { party } from '#agent/platform/documents/results.ts';
import {
  aid,
  count,
  documentOf,
  fieldsOf,
  fingerprint,
  flag,
  millis,
  name,
  text,
  wall,
} from '#agent/platform/documents/shared.ts';
import { holdingSchema } from '#agent/platform/workloads/holdings.ts';
import { grantList } from './contract.ts';

const heldTask = z.strictObject({ id: text, command: text, by: name.describe('the node that submitted it') });

const taskFields = {
  id: text.describe('16 hexadecimal digits'),
  command: z.array(text),
  state: z
    .enum(['waiting', 'running', 'done', 'cancelled', 'timeout', 'overflow', 'unknown'])
    .describe('`unknown`: its node stopped responding; only repeatable tasks are restarted'),
  node: party.describe('the node that ran it or, while queued, that queues it'),
  by: party.describe('the node that submitted it'),
  exitCode: count.nullable().describe("the command's exit code; 128 plus the signal number if a signal ended it"),
  reason: text.nullable().describe('why it was stopped, if it did not exit by itself'),
  startedAt: wall,
  tookMs: millis.nullable(),
  outputBytes: count,
  attempt: count.describe('more than 1 if it was restarted after a node failed'),
  position: count.nullable().describe('queue position, starting at 1'),
};

const placement = z.strictObject({
  candidates: z
    .array(
      z.strictObject({
        aid,
        name,
        score: count,
        merits: z.record(text, count).describe('score by factor'),
        busyPercent: count.nullable(),
      }),
    )
    .describe('best first'),
  fitting: count.describe('nodes that meet all requirements'),
  deciding: text.describe('why the first ranks above the second'),
});

export const documents = {
  'node-remote': documentOf('node-remote', {
    node: z.string(),
    remote: z.boolean(),
    dependants: z
      .array(z.strictObject({ what: z.string(), ends: z.boolean(), next: z.string() }))
      .describe('what has stopped, and the keys to replace'),
  }).describe('`node remote`'),
  drain: documentOf('drain', {
    aid,
    fingerprint,
    name,
    stage: z
      .enum(['in-service', 'tasks', 'vote', 'done', 'cut-short'])
      .describe(
        'what remains to hand over; `done`: safe to unplug; `cut-short`: it went offline early, and `account` lists the affected work',
      ),
    account: z
      .strictObject({
        since: wall,
        vote: z.enum(['none', 'held', 'only']),
        running: z.array(heldTask).describe('tasks running on the node'),
        results: z.array(heldTask).describe('tasks whose result no other node has'),
        more: count.describe('further tasks that are not listed'),
        stored: z
          .strictObject({ bytes: count, hasRecords: z.boolean(), hasKey: z.boolean() })
          .optional()
          .describe('what the object store still needs it for'),
        held: z
          .array(holdingSchema)
          .optional()
          .describe('other workloads, and folders with data that stay on the node'),
      })
      .nullable()
      .describe('work and data that only this node holds; null if unknown'),
  }).describe('`node drain`'),
  task: documentOf('task', {
    ...taskFields,
    placement: placement.optional().describe('`run`'),
    stdout: text.optional().describe('without `--follow`'),
    stderr: text.optional(),
    unreached: z
      .array(party)
      .optional()
      .describe('`task cancel`: unreachable nodes, which stop the task when they reconnect'),
  }).describe('`run`, `task`, `task cancel`; `run --all --follow`: one for each node as it ends, then `task-results`'),
  'task-grant': documentOf('task-grant', { skill: text, nodes: z.array(text) }).describe('`task grant`, `task revoke`'),
  'task-grants': documentOf('task-grants', grantList.shape).describe('`task grants`'),
  'task-output': documentOf('task-output', { task: text, stream: z.enum(['stdout', 'stderr']), text }).describe(
    '`run --follow`, `task --follow`: one per line, then `task`',
  ),
  'task-results': documentOf('task-results', {
    results: z.array(z.strictObject({ ...taskFields, stdout: text, stderr: text })),
    refused: z.array(z.strictObject({ ...party.shape, why: text })).describe('nodes where it did not start'),
    silent: z
      .array(z.strictObject({ ...party.shape, why: text }))
      .describe('nodes that were offline or did not respond'),
    held: z.array(party).describe('nodes skipped after too many failures'),
  }).describe('`run --all`, `run --nodes`'),
  tasks: documentOf('tasks', { tasks: z.array(z.strictObject(taskFields)) }).describe('`tasks`'),
} as const;

export const taskView = z.strictObject(taskFields);

const transcript = text.describe(
  'base64 of records that may span items: 1 byte (1 stdout, 2 stderr), a 4-byte big-endian length, then the data',
);
const taskOutput = z.strictObject({
  task: taskView,
  output: transcript.describe(`${transcript.description}. It starts again when the attempt changes`),
  truncated: flag.optional().describe('set on the last item if some output was not received'),
});

export const outputs = defineOutputs({
  run: z.strictObject({ placement, task: taskView.nullable().describe('null in a dry run') }),
  'run-all': z.strictObject({
    tasks: z.array(taskView),
    refused: z.array(
      z.strictObject({ ...party.shape, why: text, isSilent: flag.describe('it is offline or did not respond') }),
    ),
  }),
  'place-set': placement,
  'tasks.result': z.strictObject({
    task: taskView,
    stdout: text,
    stderr: text,
    truncated: flag.describe('the output reached the stored limit'),
  }),
  'tasks.output': taskOutput,
  'tasks.outputs': z.strictObject({
    id: text,
    item: taskOutput.nullable().describe("null after the task's last item"),
  }),
  'task-read': z.strictObject({ task: taskView, output: transcript }),
  'task-write': z.strictObject({ taken: flag.describe('if false, send it again') }),
  'task-cancel': z.strictObject({
    task: taskView,
    unreached: z.array(party).describe('unreachable nodes, which stop the task when they reconnect'),
  }),
  tasks: z.array(taskView),
  drain: requested(z.null()),
  'drain-view': fieldsOf(documents.drain),
});
