/** The schemas of the outputs of the task methods. The agent imports only their types. */
import * as z from 'zod';
import { party } from '#agent/platform/documents/results.ts';
import { aid, count, flag, millis, name, text, wall } from '#agent/platform/documents/shared.ts';
import { TASK_STATES } from './task-states.ts';

export const taskView = z.strictObject({
  id: text.describe('16 hexadecimal digits'),
  command: z.array(text),
  state: z.enum(TASK_STATES).describe('`unknown`: its node stopped responding; only repeatable tasks are restarted'),
  node: party.describe('the node that ran it or, while queued, that queues it'),
  by: party.describe('the node that submitted it'),
  exitCode: count
    .nullable()
    .describe(
      "the command's exit code; 128 plus the signal number if a signal ended it; null while it runs or if unknown",
    ),
  reason: text.nullable().describe('why it was stopped or lost, if it did not exit by itself'),
  startedAt: wall.describe('milliseconds since 1970; while it waits, when it was submitted'),
  tookMs: millis.nullable(),
  outputBytes: count,
  attempt: count.describe(
    'more than 1 if it was restarted after a node failed; the output is that of the latest attempt',
  ),
  position: count.nullable().describe('queue position, starting at 1; null if it is not queued'),
});

export const placement = z.strictObject({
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

export const runAnswer = z.strictObject({ placement, task: taskView.nullable().describe('null in a dry run') });

export const runAllAnswer = z.strictObject({
  tasks: z.array(taskView),
  refused: z.array(
    z.strictObject({ ...party.shape, why: text, isSilent: flag.describe('it is offline or did not respond') }),
  ),
});

export const taskResult = z.strictObject({
  task: taskView,
  stdout: text,
  stderr: text,
  truncated: flag.describe('the output reached the stored limit, so the rest is missing'),
});

const transcript = text.describe(
  'base64 of records that may span items: 1 byte (1 stdout, 2 stderr), a 4-byte big-endian length, then the data',
);

export const taskOutput = z.strictObject({
  task: taskView,
  output: transcript.describe(`${transcript.description}. It starts again when the attempt changes`),
  truncated: flag
    .optional()
    .describe('set on the last item if the task wrote more than is stored, and the rest was not received'),
});

export const sharedOutput = z.strictObject({
  id: text,
  item: taskOutput.nullable().describe("null after the task's last item"),
});

export const taskReading = z.strictObject({ task: taskView, output: transcript });

export const cancelled = z.strictObject({
  task: taskView,
  unreached: z
    .array(party)
    .describe(
      'unreachable nodes that may still run the task; they stop it when they reconnect, and their results are refused',
    ),
});
