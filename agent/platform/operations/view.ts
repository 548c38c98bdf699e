/** An operation as clients see it, and what they send to start one. */
import * as z from 'zod';
import { delegatedNodes } from '../authority/author.ts';
import { errorRemedies, terminalPassages } from '../health/remedy-schema.ts';
import { OPERATION_LIMITS as LIMITS } from './limits.ts';

export const operationId = z.string().regex(/^[\da-f]{12}$/);

export const call = z.object({ method: z.string().max(100), input: z.record(z.string(), z.unknown()) });

export const failure = z.object({
  code: z.string(),
  message: z.string(),
  effect: z.string(),
  changedNothing: z.boolean(),
  next: z.string(),
  remedies: errorRemedies,
  inTerminal: terminalPassages,
  retry: z.string(),
  exit: z.int(),
  losses: z
    .array(z.object({ id: z.string(), text: z.string() }))
    .readonly()
    .optional(),
});

export const operationView = z.object({
  id: operationId,
  kind: z.string(),
  title: z.string(),
  labels: z
    .record(z.string(), z.union([z.string(), z.number()]))
    .optional()
    .describe('what it concerns, such as an app'),
  author: z.string(),
  state: z
    .enum(['running', 'stopped', 'done', 'failed', 'cancelled'])
    .describe('a stopped one has failed, and can be resumed'),
  node: z.string().describe('the identity of the node that runs it'),
  nodeName: z.string(),
  canMove: z.boolean().describe('another node continues it if its own fails'),
  activity: z.string().describe('its present step, or what it waits for; once it is done, what it has left out'),
  isWaiting: z.boolean().optional().describe('`activity` says what it waits for, or why it tries again'),
  remainder: z.string().optional().describe('set once it is too late to cancel it; says what to do instead'),
  isStuck: z.boolean(),
  steps: z.int().describe('the number of finished steps'),
  startedAt: z.number(),
  endedAt: z.number().nullable(),
  input: z.unknown().describe('null once it has ended, for a viewer, and for a user who did not start it'),
  awaitedRequest: z.string().nullable().describe('the high-risk request that it waits for'),
  result: z.unknown(),
  error: failure.nullable(),
  revision: z.int().describe('rises with each change'),
});
export type OperationView = z.output<typeof operationView>;

export const isOpen = ({ state }: Pick<OperationView, 'state'>): boolean => state === 'running' || state === 'stopped';

export const operationEvent = z.object({
  kind: z.enum(['line', 'note', 'progress', 'data']),
  text: z.string().optional(),
  data: z.unknown().optional(),
});

export const followed = z.union([
  operationEvent,
  z.object({ kind: z.literal('state'), operation: operationView }),
  z.object({ kind: z.literal('sign'), request: z.string(), origin: call }),
]);
export type Followed = z.output<typeof followed>;

/** The request to start an operation, which its author signs. */
export const request = z.object({
  kind: z.string().max(100),
  input: z.unknown(),
  acceptLosses: z
    .array(z.string().max(300))
    .max(LIMITS.openMax * 4)
    .default([]),
});
export type OperationRequest = z.output<typeof request>;

const nodes = delegatedNodes.optional().describe("the nodes that may write its definitions in the admin's name");

/** Binds a signature to one record of the store, so that it is void once the operation has ended. */
export const ticket = z.object({ id: operationId, mesh: z.string().max(64), created: z.int(), nodes });
export type Ticket = z.output<typeof ticket>;

export const signature = z.object({
  id: operationId,
  key: z
    .string()
    .regex(/^[\da-f]{64}$/)
    .describe("the admin's public key in hexadecimal"),
  nodes,
  value: z.base64url().length(86),
});
export type Signature = z.output<typeof signature>;
