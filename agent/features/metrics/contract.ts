/** What the metrics feature offers to clients and other features. */
import * as z from 'zod';
import type { Contract } from '#agent/platform/contract.ts';
import { nodeReference, nothing } from '#agent/platform/inputs.ts';
import { DAY, HOUR, MINUTE } from '#core/time/time.ts';

/** By metric name (catalog.ts). A metric that the machine has no sensor for is absent. */
const values = z.record(z.string(), z.number());

export const nodeMetrics = z.object({
  aid: z.string(),
  name: z.string(),
  liveness: z.string(),
  at: z.number().nullable().describe('when the values were received; null if never'),
  stale: z.boolean().describe('the node did not answer; the values are the last known'),
  values,
});

export const history = z.object({
  aid: z.string(),
  name: z.string(),
  stepMs: z.number(),
  times: z.array(z.number()).describe('the start of each step'),
  series: z.record(z.string(), z.array(z.number().nullable())).describe('by metric, the mean of each step; null without a sample'),
  gaps: z.array(z.object({ from: z.number(), to: z.number().nullable() })).describe('periods without samples; `to` is null if it lasts until now'),
  sources: z.array(z.string()).describe('the nodes that supplied samples'),
});

export type NodeMetrics = z.output<typeof nodeMetrics>;
export type History = z.output<typeof history>;

export const contract = {
  api: {
    'metrics.current': {
      summary: 'The current values of all nodes. Answers within about two seconds, with the last known values of slow nodes.',
      role: 'viewer',
      risk: 'read',
      input: nothing,
      output: z.object({ nodes: z.array(nodeMetrics) }),
    },
    'metrics.history': {
      summary: 'The history of one node, from the node itself and from the peers that hold copies.',
      role: 'viewer',
      risk: 'read',
      input: z.strictObject({
        node: nodeReference.optional(),
        sinceMs: z
          .number()
          .min(MINUTE)
          .max(30 * DAY)
          .default(HOUR),
        points: z.int().min(2).max(1_000).default(360),
      }),
      output: history,
    },
  },
} as const satisfies Contract;

declare module '#agent/platform/contract.ts' {
  interface Contracts {
    metrics: typeof contract;
  }
}
