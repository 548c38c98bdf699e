import * as z from 'zod';
import type { Contract } from '#agent/platform/contract/contract.ts';
import { nodeReference } from '#agent/platform/contract/inputs.ts';
import { errors } from './errors.ts';

const fault = z.enum(['kill-leader', 'split', 'slow-disk', 'sentinel', 'copied-key']);
const id = z.string().max(32);
const node = z.object({ aid: z.string(), name: z.string() });
const target = z.object({
  name: z.enum(['writes', 'detection', 'recovery', 'alert', 'quarantine', 'disconnect']),
  text: z.string(),
  promisedMs: z.number(),
});

export const plan = z.object({ fault, node, observer: node, effects: z.array(z.string()), targets: z.array(target) });
export const report = z.object({
  id,
  fault,
  node: z.string(),
  results: z.array(target.extend({ measuredMs: z.number().nullable(), met: z.boolean() })),
});

export type FaultName = z.output<typeof fault>;
export type Plan = z.output<typeof plan>;
export type Report = z.output<typeof report>;

export const contract = {
  errors,
  events: {
    DRILL_BEGAN: 'a drill injects a fault on this node; it ends by itself',
    DRILL_ENDED: 'a drill is over; the event has the measured times',
  },
  highRiskCommands: {
    'drills.inject': {
      summary: 'Inject a fault that ends by itself.',
      risk: 'service',
      input: z.strictObject({ id, fault, observer: nodeReference }),
    },
  },
  rpc: {
    'drills.accepts': {
      summary: 'Whether this node is linked with a node, and no drill restricts that node here.',
      access: 'read',
      touches: 'unprotected',
      input: z.object({ node: z.string().max(100) }),
      output: z.boolean(),
    },
    'drills.observe': {
      summary: 'Measure the drill that is about to begin on the caller.',
      access: 'read',
      touches: 'unprotected',
      input: z.object({ id, fault }),
      output: z.object({ port: z.int() }).nullable().describe('for `copied-key`, the port that the copy must dial'),
    },
  },
  api: {
    'drills.plan': {
      summary: 'What a drill would affect, and the times that the mesh promises.',
      role: 'viewer',
      risk: 'read',
      touches: 'unprotected',
      input: z.strictObject({ fault, node: nodeReference.optional() }),
      output: plan,
    },
    'drills.report': {
      summary: 'The report of the latest drill.',
      role: 'viewer',
      risk: 'read',
      touches: 'unprotected',
      input: z.strictObject({}),
      output: z.object({ report: report.nullable() }),
    },
  },
} as const satisfies Contract;

declare module '#agent/platform/contract/contract.ts' {
  interface Contracts {
    drills: typeof contract;
  }
}
