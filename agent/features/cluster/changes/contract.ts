import * as z from 'zod';
import type { Plan } from '#agent/platform/changes/change.ts';
import type { Contract } from '#agent/platform/contract/contract.ts';

interface IdentifiedPlan extends Plan {
  readonly id: string;
  readonly lines: readonly string[];
}

const asked = {
  change: z.string().min(1).max(64).describe('a name from the list of changes, such as `tasks.retire`'),
  input: z.record(z.string(), z.unknown()).default({}),
};

export const contract = {
  api: {
    'changes.plan': {
      summary: 'The steps, consequences and losses of a change, without making it. Fails if you may not make it.',
      role: 'viewer',
      risk: 'read',
      touches: 'unprotected',
      input: z.strictObject(asked),
      output: z.custom<IdentifiedPlan>(),
    },
    'changes.apply': {
      summary:
        'Make a change with your rights, if its plan is still the same, and wait until it has ended. It signs no request.',
      role: 'viewer',
      risk: 'write',
      touches: 'unprotected',
      safeguard: 'transient',
      timeline: 'make the change {change}',
      input: z.strictObject({
        ...asked,
        plan: z.string().max(64).describe('the `id` from `changes.plan`; it accepts the losses of that plan'),
      }),
      output: z.strictObject({
        state: z.enum(['done', 'incomplete', 'failed']).describe('a command would exit with 0, 2 or 1'),
        message: z.string(),
        details: z.array(z.string()),
        skipped: z.array(z.string()).describe('the parts that were left undone'),
        lost: z.array(z.string()).describe('losses that the plan did not announce'),
        result: z.unknown().optional().describe("the fields of the command's JSON document"),
      }),
    },
  },
} as const satisfies Contract;

declare module '#agent/platform/contract/contract.ts' {
  interface Contracts {
    changes: typeof contract;
  }
}
