import * as z from 'zod';
import type { Contract } from '#agent/platform/contract/contract.ts';
import { dependantsMethod } from '#agent/platform/authority/dependants.ts';
import { endpointStatusSchema, listenSchema } from '#agent/platform/http/settings.ts';
import { nodeReference, nothing, skipRemote } from '#agent/platform/contract/inputs.ts';
import { DAY, HOUR, MINUTE } from '#core/time/time.ts';
import type { Parts, Reading, Values } from './public/catalog.ts';
import { METRICS_LIMITS as LIMITS } from './limits.ts';

/** The values of a node's metrics, by name (catalog.ts). A metric that the machine has no sensor for is absent. */
const values = z.record(z.string(), z.number());

const workloads = z
  .array(
    z.object({ kind: z.string(), name: z.string(), principal: z.string().optional().describe('whom it runs for') }),
  )
  .optional()
  .describe('what the node runs for the mesh');

const nodeMetrics = z.object({
  aid: z.string(),
  name: z.string(),
  liveness: z.string(),
  at: z.number().nullable().describe('when the values were received; null if never'),
  stale: z.boolean().describe('the node did not answer; the values are the last known'),
  values,
  workloads,
});

const history = z.object({
  aid: z.string(),
  name: z.string(),
  stepMs: z.number(),
  times: z.array(z.number()).describe('the start of each step'),
  series: z
    .record(z.string(), z.array(z.number().nullable()))
    .describe('by metric, the mean of each step; null without a sample'),
  gaps: z
    .array(z.object({ from: z.number(), to: z.number().nullable() }))
    .describe('periods without samples; `to` is null if it lasts until now'),
  sources: z.array(z.string()).describe('the nodes that supplied samples'),
});

/**
 * The resources that the agent itself uses. The figures per day are extrapolated from the time since it started,
 * without the periods of large transfers.
 */
const nodeCost = z.object({
  uptimeMs: z.number(),
  cpuPercent: z.number().describe('of one core'),
  memoryBytes: z.number(),
  networkBytesPerDay: z.number(),
  writtenBytesPerDay: z.number().nullable(),
});

const endpoint = endpointStatusSchema.extend({ token: z.string().nullable() });
const stepMs = z.literal([LIMITS.sampleMs, LIMITS.rollupMs]);
/** Rows as packed by rows.ts. */
const rows = z.instanceof(Uint8Array);

export interface MetricsInterface {
  /** Calls back with each sample of this node. `details` names what is behind a value, such as the fullest disk. */
  onSample(
    listener: (reading: Reading, details: Readonly<Partial<Record<keyof Values, string>>>, parts: Parts) => void,
  ): void;
}

export type NodeCost = z.output<typeof nodeCost>;
export type NodeMetrics = z.output<typeof nodeMetrics>;
export type History = z.output<typeof history>;

export const contract = {
  settings: z.object({
    enabled: z
      .boolean()
      .default(true)
      .describe('whether the node records its history and checks alert rules on metrics'),
  }),
  rpc: {
    'metrics.read': {
      summary: 'The current values of this node.',
      access: 'read',
      touches: 'unprotected',
      input: z.object({}),
      output: z.object({ values, cost: nodeCost, workloads }),
    },
    'metrics.copy': {
      summary: "Keep a copy of the caller's samples that follow `after`. Returns the time of the newest one held.",
      access: 'read',
      touches: 'unprotected',
      input: z.object({ stepMs, after: z.number(), now: z.number(), rows }),
      output: z.number(),
    },
  },
  streams: {
    'metrics.rows': {
      summary: 'The samples of a node that are held here.',
      access: 'read',
      touches: 'unprotected',
      input: z.object({ node: nodeReference, stepMs, after: z.number() }),
      output: rows,
    },
    'metrics.exposition': {
      summary: 'This node in the Prometheus text format.',
      access: 'read',
      touches: 'unprotected',
      input: z.object({}),
      output: z.string(),
    },
  },
  events: {
    HISTORY_NOT_STORED:
      'this node cannot write its metrics history; the agent keeps running and its peers still receive new samples',
  },
  api: {
    'metrics.dependants': dependantsMethod,
    'metrics.current': {
      summary:
        'The current values of all nodes. Answers within about two seconds, with the last known values of slow nodes.',
      role: 'viewer',
      risk: 'read',
      touches: 'unprotected',
      input: z.strictObject({ skipRemote }),
      output: z.object({ nodes: z.array(nodeMetrics) }),
    },
    'metrics.history': {
      summary: 'The history of one node, from the node itself and from the peers that hold copies.',
      role: 'viewer',
      risk: 'read',
      touches: 'unprotected',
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
    'metrics.cost': {
      summary: 'The CPU, memory, network and disk writes that the agent uses on each node.',
      role: 'viewer',
      risk: 'read',
      touches: 'unprotected',
      input: nothing,
      output: z.object({ nodes: z.array(z.object({ aid: z.string(), name: z.string(), cost: nodeCost.nullable() })) }),
    },
    'metrics.endpoint': {
      summary: "The state and token of this node's Prometheus endpoint.",
      role: 'admin',
      risk: 'read',
      touches: 'unprotected',
      reveals: { what: 'the token of the Prometheus endpoint', field: 'token' },
      input: nothing,
      output: endpoint,
    },
    'metrics.serve': {
      summary: 'Open the Prometheus endpoint on this node, or close it with null.',
      role: 'admin',
      risk: 'write',
      touches: 'unprotected',
      reveals: { what: 'the token of the Prometheus endpoint', field: 'token' },
      safeguard: 'own-node',
      timeline: 'open or close the Prometheus endpoint',
      input: z.strictObject({ listen: listenSchema.nullable() }),
      output: endpoint,
    },
    'metrics.prometheus': {
      summary: "A node's metrics and its view of the mesh, in the Prometheus text format.",
      role: 'viewer',
      risk: 'read',
      touches: 'unprotected',
      input: z.strictObject({ node: nodeReference.optional() }),
      output: z.object({ text: z.string() }),
    },
  },
} as const satisfies Contract;

declare module '#agent/platform/contract/contract.ts' {
  interface Contracts {
    metrics: typeof contract;
  }
  interface Provided {
    metrics: MetricsInterface;
  }
}
