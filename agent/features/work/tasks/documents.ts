/** What the tasks commands print with `--json`, and what the API returns. */
import * as z from 'zod';
import { defineOutputs, requested } from '#agent/platform/documents/outputs.ts';
import { party } from '#agent/platform/documents/results.ts';
import { aid, count, documentOf, fieldsOf, fingerprint, name, text, wall } from '#agent/platform/documents/shared.ts';
import { holdingSchema } from '#agent/platform/workloads/holdings.ts';
import { grantList } from './contract.ts';
import {
  cancelled,
  placement,
  runAllAnswer,
  runAnswer,
  sharedOutput,
  taskOutput,
  taskReading,
  taskResult,
  taskView,
} from './public/outputs.ts';

const heldTask = z.strictObject({ id: text, command: text, by: name.describe('the node that submitted it') });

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
    ...taskView.shape,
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
    results: z.array(z.strictObject({ ...taskView.shape, stdout: text, stderr: text })),
    refused: z.array(z.strictObject({ ...party.shape, why: text })).describe('nodes where it did not start'),
    silent: z
      .array(z.strictObject({ ...party.shape, why: text }))
      .describe('nodes that were offline or did not respond'),
    held: z.array(party).describe('nodes skipped after too many failures'),
  }).describe('`run --all`, `run --nodes`'),
  tasks: documentOf('tasks', { tasks: z.array(z.strictObject(taskView.shape)) }).describe('`tasks`'),
} as const;

export const outputs = defineOutputs({
  run: runAnswer,
  'run-all': runAllAnswer,
  'place-set': placement,
  'tasks.result': taskResult,
  'tasks.output': taskOutput,
  'tasks.outputs': sharedOutput,
  'task-read': taskReading,
  'task-cancel': cancelled,
  tasks: z.array(taskView),
  drain: requested(z.null()),
  'drain-view': fieldsOf(documents.drain),
});
