/** What the tasks commands print with `--json`, and what the API returns. */
import * as z from 'zod';
import { defineOutputs } from '#agent/platform/documents/outputs.ts';
import { party } from '#agent/platform/documents/results.ts';
import { documentOf, text } from '#agent/platform/documents/shared.ts';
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

export const documents = {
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
});
