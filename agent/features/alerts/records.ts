/** What alerts keep in the replicated store. */
import * as z from 'zod';
import { MINUTE } from '#core/time/time.ts';
import { ALERT_LIMITS as LIMITS } from './limits.ts';

export const severity = z.enum(['notice', 'warning', 'critical']);
export const OPERATORS = ['>=', '<=', '!=', '=', '>', '<'] as const;

export const rule = z.object({
  name: z.string().max(64),
  /** Absent in the built-in rules about membership. */
  when: z.object({ metric: z.string(), operator: z.enum(OPERATORS), threshold: z.number() }).optional(),
  forMs: z.number().min(0),
  /** How long it keeps firing after the condition has ended. */
  keepMs: z.number().min(0).optional(),
  severity,
  /** Identities; absent for all nodes. */
  on: z.array(z.string()).optional(),
  summary: z.string().max(200).optional(),
});

const url = z.url({ protocol: /^https?$/ });
const receiver = z.intersection(
  z.object({ severity }),
  z.discriminatedUnion('kind', [
    z.object({ kind: z.enum(['webhook', 'ntfy']), url, secret: z.string().optional() }),
    z.object({ kind: z.literal('command'), command: z.array(z.string()).min(1), on: z.string().optional() }),
  ]),
);

export const alertSettings = z.object({
  rules: z.array(rule).max(LIMITS.rulesMax),
  disabled: z.array(z.string()),
  receivers: z.array(receiver).max(LIMITS.receiversMax),
  repeatMs: z.number().min(MINUTE),
  /** The file as it was typed. */
  source: z.string().max(LIMITS.fileBytesMax),
});

/** A rule whose condition has held on one node for `forMs`. */
export const breach = z.object({ rule: z.string().max(64), forMs: z.number(), detail: z.string().max(200) });

export const alertRecord = z.object({
  id: z.string(),
  sequence: z.int(),
  rule: z.string(),
  state: z.enum(['firing', 'resolved', 'notification']),
  severity,
  summary: z.string(),
  nodes: z.array(z.object({ aid: z.string(), name: z.string() })),
  startedAt: z.number(),
  endedAt: z.number().nullable(),
  acknowledgedBy: z.string().nullable(),
  /** It has news that a silence holds back. */
  hasNews: z.boolean(),
  /** When `sequence` was last queued for delivery. */
  queuedAt: z.number().nullable(),
  /** The receivers that lack the current sequence, by key, with their last error. */
  pending: z.record(z.string(), z.string().nullable()),
  wasDelivered: z.boolean(),
});

export const silenceRecord = z.object({ rule: z.string().nullable(), aid: z.string().nullable(), until: z.number(), by: z.string() });

export type Rule = z.output<typeof rule>;
export type Receiver = z.output<typeof receiver>;
export type AlertSettings = z.output<typeof alertSettings>;
export type Breach = z.output<typeof breach>;
export type Alert = z.output<typeof alertRecord>;
export type Silence = z.output<typeof silenceRecord>;
export type Severity = z.output<typeof severity>;
