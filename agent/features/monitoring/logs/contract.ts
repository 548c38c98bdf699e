import * as z from 'zod';
import type { Contract } from '#agent/platform/contract/contract.ts';
import { nodeReference } from '#agent/platform/contract/inputs.ts';
import { level, line } from './public/line.ts';
import { errors } from './errors.ts';
import { LOG_LIMITS as LIMITS } from './public/limits.ts';

const unreachable = z.array(z.string()).describe('names of the nodes that did not answer');
const period = { from: z.number().optional(), to: z.number().optional() };
const filter = { text: z.string().max(200).default(''), level: level.default('debug') };
const limit = z.int().min(1).max(LIMITS.linesMax);
const nodes = z.array(nodeReference).max(1_000).default([]);
const found = z.object({
  lines: z.array(line),
  truncated: z.boolean().describe('older lines also match'),
  unreachable,
});
const scan = z.object({
  ...period,
  ...filter,
  limit: z
    .int()
    .min(1)
    .max(LIMITS.linesMax + 1),
  eventsOnly: z.boolean(),
  aids: z.array(z.string()),
});
const traceId = z.string().regex(/^[\w.-]{4,64}$/, { error: 'expected at least the first 4 characters of an id' });
const span = z.object({
  trace: z.string(),
  name: z.string(),
  peer: z.string().nullable(),
  at: z.number(),
  durationMs: z.number().nullable(),
  outcome: z.string().nullable(),
});

const step = z.object({
  node: z.string(),
  name: z.string(),
  peer: z.string().nullable().describe('the node or mesh that the step waits for'),
  at: z.number(),
  durationMs: z.number().nullable().describe('null for an event, and for a step on an unreachable node'),
  outcome: z.string().nullable(),
  slowest: z.boolean(),
});

const unit = z.string().regex(/^\w[\w:.@*\\-]{0,254}$/, { error: 'expected a unit such as ssh or cron.service' });
const unitQuery = { unit, ...period, ...filter, limit: limit.default(100) };
const unitLine = line.pick({ at: true, level: true }).extend({ text: z.string() });
export type Scan = z.output<typeof scan>;
export type Step = z.output<typeof step>;

export const contract = {
  settings: z.object({
    enabled: z.boolean().default(true).describe('whether the node keeps its log for `robonet logs` and `timeline`'),
  }),
  api: {
    'logs.search': {
      summary:
        "The newest matching lines of all nodes, in order and in this node's time. Lines of a dead node come from its peers.",
      role: 'user',
      risk: 'read',
      touches: 'unprotected',
      input: z.strictObject({ ...period, ...filter, nodes, limit: limit.default(100) }),
      output: found,
    },
    'logs.follow': {
      summary:
        'The last `limit` matching lines of all nodes, then new ones, and the names of nodes that stop answering.',
      role: 'user',
      risk: 'read',
      touches: 'unprotected',
      input: z.strictObject({ from: period.from, ...filter, nodes, limit: limit.default(100) }),
      output: z.union([line, z.object({ unreachable: z.string() })]),
      streams: 'items',
    },
    'logs.unit': {
      summary: "The newest lines of a systemd unit's journal on each node, with that node's times.",
      role: 'user',
      risk: 'read',
      touches: 'unprotected',
      input: z.strictObject({ ...unitQuery, nodes, follow: z.boolean().default(false) }),
      output: unitLine.extend({
        node: z.string(),
        isError: z.boolean().describe("`text` says why this node's journal cannot be read"),
      }),
      streams: 'items',
    },
    'logs.timeline': {
      summary: "The events and warnings of all nodes in one order, corrected for the nodes' clocks.",
      role: 'viewer',
      risk: 'read',
      touches: 'unprotected',
      input: z.strictObject({ ...period, nodes, limit: limit.default(200) }),
      output: found.extend({
        gaps: z
          .array(z.object({ node: z.string(), from: z.number().nullable(), to: z.number().nullable() }))
          .describe('periods of which a node has no record'),
        clocks: z.array(z.object({ node: z.string(), aheadMs: z.number() })),
      }),
    },
    'logs.trace': {
      summary: 'The steps of a task, an approval or a request to another mesh.',
      role: 'user',
      risk: 'read',
      touches: 'unprotected',
      input: z.strictObject({ id: traceId }),
      output: z.object({ id: z.string(), steps: z.array(step), unreachable }),
    },
  },
  rpc: {
    'logs.clock': {
      summary: 'The wall clock of this node.',
      access: 'read',
      touches: 'unprotected',
      input: z.object({}),
      output: z.number(),
    },
    'logs.copy': {
      summary: "Keep copies of the caller's latest lines.",
      access: 'read',
      touches: 'unprotected',
      input: z.object({ now: z.number(), lines: z.array(line).max(LIMITS.copiedMax) }),
      output: z.null(),
    },
    'logs.spans': {
      summary: 'The steps of a command on this node.',
      access: 'read',
      touches: 'unprotected',
      input: z.object({ id: traceId }),
      output: z.array(span),
    },
  },
  streams: {
    'logs.scan': {
      summary: 'The matching lines that are held here, newest first.',
      access: 'read',
      touches: 'unprotected',
      input: scan,
      output: z.array(line),
    },
    'logs.journal': {
      summary: "The matching lines of a unit's journal on this node, after a cursor.",
      access: 'work',
      touches: 'unprotected',
      risk: 'read',
      input: z.object({
        ...unitQuery,
        after: z
          .string()
          .regex(/^[\w=;]{1,300}$/)
          .optional(),
      }),
      output: unitLine.extend({ cursor: z.string() }),
    },
    'logs.tail': {
      summary: 'The new lines of this node that match.',
      access: 'read',
      touches: 'unprotected',
      input: z.object(filter),
      output: line,
    },
  },
  errors,
} as const satisfies Contract;

declare module '#agent/platform/contract/contract.ts' {
  interface Contracts {
    logs: typeof contract;
  }
}
