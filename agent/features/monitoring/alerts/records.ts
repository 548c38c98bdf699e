/** The schemas of the alert settings, alerts and silences in the key-value store. */
import { plainSchema } from '#agent/features/cluster/status/public/plain-schema.ts';
import * as z from 'zod';
import { authorSchema } from '#agent/platform/authority/author.ts';
import { MINUTE } from '#core/time/time.ts';
import { ALERT_LIMITS as LIMITS } from './limits.ts';

export const severity = z.enum(['notice', 'warning', 'critical']);
export const OPERATORS = ['>=', '<=', '!=', '=', '>', '<'] as const;

export const rule = z.object({
  name: z.string().max(64),
  /** The rule's condition on a metric. Absent in the built-in rules about membership, and in rules about a problem. */
  when: z.object({ metric: z.string(), operator: z.enum(OPERATORS), threshold: z.number() }).optional(),
  /** The code of the problem in `robonet status` on which the rule fires, instead of a `when` condition. */
  problem: z.string().max(64).optional(),
  forMs: z.number().min(0),
  /** How long the rule keeps firing after its condition has ended. */
  keepMs: z.number().min(0).optional(),
  severity,
  /** The identities of the nodes that the rule applies to; absent for all nodes. */
  on: z.array(z.string()).optional(),
  summary: z.string().max(200).optional(),
});

const url = z.url({ protocol: /^https?$/ });
export const receiver = z.intersection(
  z.object({ severity }),
  z.discriminatedUnion('kind', [
    z.object({ kind: z.enum(['webhook', 'ntfy', 'discord', 'slack', 'gotify']), url, secret: z.string().optional() }),
    z.object({ kind: z.literal('telegram'), url, chat: z.string(), secret: z.string() }),
    z.object({
      kind: z.literal('email'),
      url: z.url({ protocol: /^smtps?$/ }),
      from: z.string(),
      to: z.array(z.string()).min(1),
      secret: z.string().optional(),
    }),
    z.object({ kind: z.literal('command'), command: z.array(z.string()).min(1), on: z.string().optional() }),
  ]),
);

export const alertSettings = z.object({
  rules: z.array(rule).max(LIMITS.rulesMax),
  disabled: z.array(z.string()),
  receivers: z.array(receiver).max(LIMITS.receiversMax),
  repeatMs: z.number().min(MINUTE),
  heartbeat: url.optional(),
  /** The text of the rules file, as the user wrote it. */
  source: z.string().max(LIMITS.fileBytesMax),
});

/** A rule whose condition has held on one node for `forMs`. `subjects` are the disks or services on which it has held for the rule's time. */
export const breach = z.object({
  rule: z.string().max(64),
  forMs: z.number(),
  detail: z.string().max(200),
  subjects: z.array(z.string().max(200)).max(LIMITS.subjectsMax).readonly().optional(),
});

export const alertRecord = z.object({
  id: z.string(),
  sequence: z.int(),
  rule: z.string(),
  /** The code of the problem that the alert is about. */
  problem: z.string().optional(),
  state: z.enum(['firing', 'resolved', 'notification']),
  severity,
  summary: z.string(),
  plain: plainSchema.optional(),
  /**
   * The plain-language text that was last queued for the receivers, while the alert fires. `plain` can change without a
   * new message.
   */
  queuedPlain: plainSchema.optional(),
  nodes: z.array(z.object({ aid: z.string(), name: z.string(), subjects: z.array(z.string()).optional() })),
  startedAt: z.number(),
  endedAt: z.number().nullable(),
  acknowledgedBy: z.string().nullable(),
  /** The node on which the alert was last acknowledged, and when, if that was done without an operator key. */
  unsigned: z.object({ node: z.string(), at: z.number() }).nullish(),
  /** Whether the alert has a change that a silence has kept from being sent. */
  hasNews: z.boolean(),
  /** When `sequence` was last queued for delivery. */
  queuedAt: z.number().nullable(),
  /** The receivers that lack the current sequence, by key, with their last error. */
  pending: z.record(z.string(), z.string().nullable()),
  wasDelivered: z.boolean(),
});

export const silenceRecord = z.object({
  rule: z.string().nullable(),
  aid: z.string().nullable(),
  until: z.number(),
  by: z.string(),
  author: authorSchema.optional(),
});

export type Rule = z.output<typeof rule>;
export type Receiver = z.output<typeof receiver>;
export type HttpReceiver = Exclude<Receiver, { kind: 'command' | 'email' }>;
export type AlertSettings = z.output<typeof alertSettings>;
export type Breach = z.output<typeof breach>;
export type Alert = z.output<typeof alertRecord>;
export type Silence = z.output<typeof silenceRecord>;
export type Severity = z.output<typeof severity>;
