/** The task calls between meshes (F-14 to F-16). No response has free text, which could name a node. */
import * as z from 'zod';
import { orderFields } from './public/order.ts';
import { TASK_STATES } from './public/task-states.ts';

const id = z.string().regex(/^[0-9a-f]{16}$/);
const count = z.int().min(0);
const bytes = z.custom<Uint8Array>((value) => value instanceof Uint8Array);
const needs = z.string().max(1_000);
const epoch = z.string().max(32);
const { command, environment, timeoutMs, memoryBytes, input, files } = orderFields;

/** The fields of a task order that may be sent to another mesh. Skills, images, the store and grants are left out. */
const order = z.strictObject({ command, environment, timeoutMs, memoryBytes, input, files });
export type SiteTaskOrder = z.infer<typeof order>;

export const siteRequest = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('offer'), needs, memoryBytes }),
  z.object({ kind: z.literal('start'), id, epoch, needs, order }),
  z.object({ kind: z.literal('read'), id, offset: count }),
  z.object({ kind: z.literal('write'), id, offset: count, data: bytes.nullable() }),
  z.object({ kind: z.literal('cancel'), id }),
]);
export type SiteCall = z.infer<typeof siteRequest>;

const refusal = z.enum(['no-node', 'private-needs', 'memory']);
export type SiteRefusal = z.infer<typeof refusal>;

export const SITE_RESPONSES = {
  /**
   * `epoch` identifies the gateway's record of the tasks that it has started, and changes when that record is lost or
   * cleared.
   */
  offer: z.object({ refusal: refusal.nullable(), epoch, timeoutMs }),
  start: z.object({ result: z.enum(['started', 'busy', 'unknown', ...refusal.options]) }),
  read: z.object({
    task: z
      .object({
        state: z.enum(TASK_STATES),
        exitCode: count.max(255).nullable(),
        tookMs: count.nullable(),
        outputBytes: count,
      })
      .nullable(),
    output: bytes,
  }),
  write: z.object({ taken: z.boolean() }),
  cancel: z.object({}),
} as const;
export type SiteResponse<Kind extends SiteCall['kind']> = z.infer<(typeof SITE_RESPONSES)[Kind]>;
