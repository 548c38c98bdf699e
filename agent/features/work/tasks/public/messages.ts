/**
 * The task messages between nodes (docs/internals/protocols/tasks.md §3). Read-only methods end with `?`, which lets
 * members that are not trusted yet call them.
 */
import * as z from 'zod';
import { jsonOf } from '#core/bytes/json.ts';
import { TASK_LIMITS as LIMITS } from './limits.ts';
import { commandWords, orderFields } from './order.ts';
import type { TaskView } from './task.ts';
import { TASK_STATES } from './task-states.ts';

const id = z.string().regex(/^[0-9a-f]{16}$/);
const count = z.int().min(0);
const bytes = z.custom<Uint8Array>((value) => value instanceof Uint8Array);
const attempt = z.int().min(1).max(1_000);
const party = z.strictObject({ aid: z.string().max(64), name: z.string().max(64) });
const taskSchema = z.strictObject({
  id,
  command: commandWords,
  state: z.enum(TASK_STATES),
  node: party,
  by: party,
  exitCode: z.int().nullable(),
  reason: z.string().max(500).nullable(),
  startedAt: count,
  tookMs: count.nullable(),
  outputBytes: count,
  attempt: attempt.default(1),
  position: z.int().min(1).nullable().default(null),
});

/** The request and response of each method. */
export const MESSAGES = {
  /** Returns the node's load in percent. */
  'task.busy?': { request: z.strictObject({}), response: z.strictObject({ percent: count }) },
  /** Starts a task. A null `task` in the response means that the node is full. */
  'task.start': {
    request: z.strictObject({
      id,
      attempt,
      ...orderFields,
      isGuest: z.boolean().optional(),
      proof: z.string().optional(),
    }),
    response: z.strictObject({ task: taskSchema.nullable() }),
  },
  /** Long-polls for output from `offset` on, and returns the task's state. */
  'task.read?': {
    request: z.strictObject({ id, offset: count, bytesMax: count, waitMs: z.int().min(0).max(LIMITS.waitMsMax) }),
    response: z.strictObject({ task: taskSchema.nullable(), output: bytes }),
  },
  /** Writes to a task's standard input at `offset`. Null `data` closes the input. */
  'task.write': {
    request: z.strictObject({ id, offset: count, data: bytes.nullable() }),
    response: z.strictObject({ taken: z.boolean() }),
  },
  /** Cancels a task. `unreached` lists the nodes that may still run it and will be notified later. */
  'task.cancel': {
    request: z.strictObject({ id }),
    response: z.strictObject({
      task: taskSchema.nullable(),
      unreached: z.array(party).max(LIMITS.unreachedMax).readonly().default([]),
    }),
  },
  /**
   * Tells the node that the submitter has abandoned this attempt and will ignore its result. With `ends`, the task must
   * also stop.
   */
  'task.dismiss': { request: z.strictObject({ id, attempt, ends: z.boolean() }), response: z.strictObject({}) },
  /** Asks the receiver to copy the result from the sender. */
  'task.copy': { request: z.strictObject({ id }), response: z.strictObject({}) },
} as const;

export type TaskMethod = keyof typeof MESSAGES;
export type RequestOf<Method extends TaskMethod> = z.infer<(typeof MESSAGES)[Method]['request']>;
export type ResponseOf<Method extends TaskMethod> = z.infer<(typeof MESSAGES)[Method]['response']>;

/** Parses the first line of a result file. */
export function readTaskLine(line: string): TaskView | undefined {
  return taskSchema.safeParse(jsonOf(line)).data;
}
