import * as z from 'zod';
import type { Contract } from '#agent/platform/contract/contract.ts';
import { nothing } from '#agent/platform/contract/inputs.ts';
import { errors } from './errors.ts';
import { clockSetting, nodeTime, reading } from './schemas.ts';

// A typed time would be wrong after the wait for an approval.
const touches = { admin: 'set the time', excludesPermits: true } as const;

export const contract = {
  errors,
  api: {
    'time.list': {
      summary: "Each node's clock, and what has set it.",
      role: 'viewer',
      risk: 'read',
      touches: 'unprotected',
      input: nothing,
      output: z.array(nodeTime),
    },
    'time.set': {
      summary: 'Start an operation that sets the clocks of the nodes without a time server.',
      role: 'admin',
      risk: 'write',
      touches,
      safeguard: 'approval',
      timeline: "set the mesh's time",
      input: z.strictObject({
        time: z.number().describe('now, in milliseconds since 1970'),
        dryRun: z.boolean().default(false),
      }),
      output: z.object({
        steps: z.array(z.string()),
        skipped: z.array(z.string()),
        operation: z.string().nullable().describe('the id for `operations.follow`; null in a dry run'),
      }),
    },
  },
  rpc: {
    'time.read': {
      summary: "This node's clock.",
      access: 'read',
      forRemote: true,
      touches: 'unprotected',
      input: z.object({}),
      output: reading,
    },
    'time.set-here': {
      summary: "Set this node's clock.",
      access: 'work',
      touches,
      input: clockSetting,
      output: z.null(),
    },
  },
} as const satisfies Contract;

declare module '#agent/platform/contract/contract.ts' {
  interface Contracts {
    time: typeof contract;
  }
}
