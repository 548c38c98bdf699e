/**
 * What nodes say to each other about tasks: see docs/internals/protocols/tasks.md §3. A method that only
 * reads ends with `?`, so that newcomers may ask it, too.
 */
import * as z from 'zod';
import { TASK_LIMITS as LIMITS } from './limits.ts';
import { commandWords, orderFields } from './order.ts';
import { TASK_STATES, type TaskView } from './task.ts';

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

/** What is asked with each method, and what is answered. */
export const MESSAGES = {
  /** How busy are you? */
  'task.busy?': { request: z.strictObject({}), response: z.strictObject({ percent: count }) },
  /** Run this. Null: there is no room for it now. */
  'task.start': {
    request: z.strictObject({ id, attempt, ...orderFields, proof: z.string().optional() }),
    response: z.strictObject({ task: taskSchema.nullable() }),
  },
  /** Output from `offset` on, waited for so long; the task as it is then. */
  'task.read?': {
    request: z.strictObject({ id, offset: count, bytesMax: count, waitMs: z.int().min(0).max(LIMITS.waitMsMax) }),
    response: z.strictObject({ task: taskSchema.nullable(), output: bytes }),
  },
  /** Standard input from `offset` on; no data: that was all. */
  'task.write': {
    request: z.strictObject({ id, offset: count, data: bytes.nullable() }),
    response: z.strictObject({ taken: z.boolean() }),
  },
  /** End it. `unreached`: who may still run it, and hears of it later. */
  'task.cancel': {
    request: z.strictObject({ id }),
    response: z.strictObject({ task: taskSchema.nullable(), unreached: z.array(party).max(LIMITS.unreachedMax).readonly().default([]) }),
  },
  /** This node was given up as far as this attempt goes: what comes of it is not heard any more. `ends`: and it is to stop. */
  'task.dismiss': { request: z.strictObject({ id, attempt, ends: z.boolean() }), response: z.strictObject({}) },
  /** Keep a copy of what you can read here. */
  'task.copy': { request: z.strictObject({ id }), response: z.strictObject({}) },
} as const;

/** A method of tasks, with its request and its answer. */
export type TaskMethod = keyof typeof MESSAGES;
export type RequestOf<Method extends TaskMethod> = z.infer<(typeof MESSAGES)[Method]['request']>;
export type ResponseOf<Method extends TaskMethod> = z.infer<(typeof MESSAGES)[Method]['response']>;

/** The line with which the file of a result begins. */
export function readTaskLine(line: string): TaskView | undefined {
  try {
    return taskSchema.safeParse(JSON.parse(line)).data;
  } catch (error) {
    if (error instanceof SyntaxError) return undefined;
    throw error;
  }
}
