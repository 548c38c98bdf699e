/** What the alerts feature offers to clients and other features. */
import * as z from 'zod';
import type { Contract } from '#agent/platform/contract.ts';
import { nodeReference } from '#agent/platform/inputs.ts';
import { DAY, MINUTE } from '#core/time/time.ts';

const severity = z.enum(['notice', 'warning', 'critical']);
const ruleName = z.string().min(1).max(64);

/** One period in which a rule fires, on any number of nodes, or a one-off notification. */
export const alertView = z.object({
  id: z.string().describe('the same on every node, from firing to resolution'),
  sequence: z.int().describe('grows with every change or repeat worth telling; deduplicate on `id` and `sequence`'),
  rule: z.string().describe("the rule's name, or the source of a notification"),
  state: z.enum(['firing', 'resolved', 'notification']),
  severity,
  summary: z.string().describe('one sentence'),
  nodes: z.array(z.string()).describe('names of the affected nodes'),
  startedAt: z.number(),
  endedAt: z.number().nullable(),
  acknowledgedBy: z.string().nullable(),
  silenced: z.boolean(),
});

export const silenceView = z.object({ id: z.string(), rule: z.string().nullable(), node: z.string().nullable(), until: z.number(), by: z.string() });

export type AlertView = z.output<typeof alertView>;
export type SilenceView = z.output<typeof silenceView>;

export const contract = {
  api: {
    'alerts.list': {
      summary: 'Firing alerts and silences. With `all`, also recent resolved alerts and notifications. Newest first.',
      role: 'viewer',
      risk: 'read',
      input: z.strictObject({ all: z.boolean().default(false) }),
      output: z.object({ alerts: z.array(alertView), silences: z.array(silenceView) }),
    },
    'alerts.watch': {
      summary: 'The firing alerts, then every alert or notification that changes. Works on any node.',
      role: 'viewer',
      risk: 'read',
      input: z.strictObject({}),
      output: alertView,
      streams: 'items',
    },
    'alerts.acknowledge': {
      summary: 'Stop the repeats of an alert, named by its id or rule.',
      role: 'user',
      risk: 'write',
      input: z.strictObject({ alert: ruleName, dryRun: z.boolean().default(false) }),
      output: alertView,
    },
    'alerts.silence': {
      summary: 'Send nothing about a rule, a node, or (with neither) anything, for some time.',
      role: 'user',
      risk: 'write',
      input: z.strictObject({
        rule: ruleName.optional(),
        node: nodeReference.optional(),
        forMs: z
          .number()
          .min(MINUTE)
          .max(365 * DAY),
        dryRun: z.boolean().default(false),
      }),
      output: silenceView,
    },
    'alerts.unsilence': {
      summary: 'End a silence.',
      role: 'user',
      risk: 'write',
      input: z.strictObject({ id: z.string().min(1).max(64), dryRun: z.boolean().default(false) }),
      output: silenceView,
    },
    'alerts.notify': {
      summary: "Send a one-off notification to the owner's receivers. Calls with the same `source` and `key` send only one.",
      role: 'user',
      risk: 'write',
      input: z.strictObject({
        source: ruleName,
        summary: z.string().min(1).max(1_000),
        severity: severity.default('notice'),
        key: z.string().max(200).optional(),
      }),
      output: z.object({ id: z.string(), receivers: z.array(z.string()) }),
    },
  },
} as const satisfies Contract;

declare module '#agent/platform/contract.ts' {
  interface Contracts {
    alerts: typeof contract;
  }
}
