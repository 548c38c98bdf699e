/** The methods of a restore, in the order in which a client calls them. */
import * as z from 'zod';
import type { Contract } from '#agent/platform/contract/contract.ts';
import { nodeReference } from '#agent/platform/contract/inputs.ts';
import { restoreEvent, restoreOperation, restoreRequest } from './public/restore.ts';

const session = z
  .string()
  .max(400)
  .optional()
  .describe("the admin's token for that node, with which it may fill other nodes' host paths");
const planned = z.object({
  request: restoreRequest,
  key: z.string().max(32_000).optional().describe('the text of the recovery key; without it, no secret returns'),
  verifies: z.boolean().default(false).describe('also read all the data, and report as a dry run'),
  session,
});
const job = z.object({ id: z.string().max(40), session });

export const restoreContract = {
  api: {
    'backups.locate': {
      summary: 'The node that can read a backup. Without `from`, the newest backup, if possible one that has the app.',
      role: 'admin',
      risk: 'read',
      touches: 'unprotected',
      input: z.strictObject(restoreRequest.pick({ from: true, app: true, on: true }).partial().shape),
      output: z.object({
        from: z.string(),
        node: z.object({ aid: z.string(), name: z.string() }).nullable(),
        offlineNode: z.string().optional().describe('the node that has the backup, if no online node can read it'),
      }),
    },
    'backups.plan-restore': {
      summary: "Have that node plan a restore. Needs an admin's key.",
      role: 'admin',
      risk: 'read',
      touches: { admin: 'restore a backup in the mesh', excludesPermits: true },
      input: z.strictObject({ node: nodeReference, ...planned.shape }),
      output: restoreEvent,
      streams: 'items',
    },
    'backups.start-restore': {
      summary:
        'Confirm that plan, or resume a restore that has stopped. It goes on without the client, and after a power cut.',
      role: 'admin',
      risk: 'write',
      touches: { admin: 'restore a backup in the mesh', excludesPermits: true },
      safeguard: 'approval',
      timeline: 'start a restore',
      input: z.strictObject({ node: nodeReference, ...job.shape }),
      output: z.null(),
    },
    'backups.follow-restore': {
      summary:
        'Its plan, progress, requests to sign and result. Call again if the stream closes before the event `end`.',
      role: 'admin',
      risk: 'read',
      touches: { admin: 'restore a backup in the mesh', excludesPermits: true },
      input: z.strictObject({ node: nodeReference, ...job.shape }),
      output: restoreEvent,
      streams: 'items',
    },
    'backups.restores': {
      summary: 'The restores that run or have stopped.',
      role: 'viewer',
      risk: 'read',
      touches: 'unprotected',
      input: z.strictObject({}),
      output: z.array(restoreOperation),
    },
    'backups.cancel-restore': {
      summary: 'End a restore and the reports on it. What it has restored stays.',
      role: 'admin',
      risk: 'write',
      touches: { admin: 'restore a backup in the mesh', excludesPermits: true },
      safeguard: 'approval',
      timeline: 'end a restore',
      input: z.strictObject({ id: job.shape.id }),
      output: z.null(),
    },
  },
  rpc: {
    'backups.start-here': {
      summary: 'Start a planned restore, for an admin.',
      access: 'work',
      touches: { admin: 'restore a backup in the mesh', excludesPermits: true },
      input: job,
      output: z.null(),
    },
  },
  streams: {
    'backups.plan-here': {
      summary: 'Plan a restore, for an admin. The events are lines of JSON.',
      access: 'work',
      touches: { admin: 'restore a backup in the mesh', excludesPermits: true },
      risk: 'read',
      input: planned,
      output: 'bytes',
    },
    'backups.follow-here': {
      summary: 'The events of a restore, for an admin.',
      access: 'work',
      touches: { admin: 'restore a backup in the mesh', excludesPermits: true },
      risk: 'read',
      input: job,
      output: 'bytes',
    },
  },
} as const satisfies Contract;
