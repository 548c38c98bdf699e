/** The data that Sentinel shares and stores. */
import * as z from 'zod';
import { ACTIVITY_KINDS } from '#agent/platform/contract/activity.ts';

export const STAGES = ['normal', 'alert', 'quarantine', 'disconnect'] as const;
export type Stage = (typeof STAGES)[number];

export const stageSchema = z.enum(STAGES);
export const modeSchema = z.enum(['enforce', 'observe']);
export type Mode = z.infer<typeof modeSchema>;

const amount = z.number().min(0);

export const findingSchema = z.object({
  measure: z.enum(['messages', 'methods', 'malformed', 'violations', 'refused', 'ports', 'harm', 'sweep']),
  rule: z.enum(['hard', 'statistical', 'advisory']).describe('an advisory finding never leads beyond an alert'),
  usualMax: amount.describe('the usual range is from 0 to this'),
  seen: amount,
});
export type Finding = z.infer<typeof findingSchema>;

/**
 * The report about a peer that an observer signs. `release` is the store revision at which the peer was last released
 * from its restrictions, which voids earlier reports.
 */
export const reportSchema = z.object({
  target: z.string(),
  incarnation: amount,
  release: amount,
  at: amount,
  stage: stageSchema,
  finding: findingSchema.nullable(),
});
export type Report = z.infer<typeof reportSchema>;

export const historySchema = z.array(z.object({ at: amount, text: z.string() }));

const kindSchema = z.enum(ACTIVITY_KINDS);

const noticeSchema = z.object({ kind: kindSchema, cause: z.enum(['first', 'volume', 'harm']) });
export type Notice = z.infer<typeof noticeSchema>;

/** Up to an hour of one kind of activity. */
export const activityEntrySchema = z.object({
  kind: kindSchema,
  operator: z.string().nullable().describe('to whom it is accounted; null for the node itself'),
  count: amount,
  from: amount,
  until: amount,
});

const activitySchema = z.object({
  busiestHour: z.partialRecord(kindSchema, amount),
  relearningWindows: amount,
  notices: z.array(noticeSchema.extend({ windowsLeft: amount })),
  hours: z.array(activityEntrySchema),
});
export type ActivityRecord = z.infer<typeof activitySchema>;

const SUMMARY_ENTRIES_MAX = 2_000;
const listOf = <Item extends z.ZodType>(item: Item): z.ZodReadonly<z.ZodArray<Item>> =>
  z.array(item).max(SUMMARY_ENTRIES_MAX).readonly();

/**
 * The summary that an observer shares: its open notices, the peers that it refuses repeatedly, and the peers that it
 * restricts. Each summary replaces that observer's previous summary.
 */
export const summarySchema = z.object({
  notices: listOf(noticeSchema.extend({ target: z.string() })),
  refused: listOf(z.string()),
  restricted: listOf(z.object({ target: z.string(), stage: stageSchema, finding: findingSchema.nullable() })),
});
export type Summary = z.infer<typeof summarySchema>;

/** The state that Sentinel saves for each peer, so that it survives a restart. */
export const recordSchema = z.object({
  baseline: z.object({ minutes: amount, mean: amount, deviation: amount }),
  ladder: z.object({
    stage: stageSchema,
    finding: findingSchema.nullable(),
    points: amount,
    quietWindows: amount,
    quarantines: amount,
  }),
  accusations: z.object({ confirmed: amount, refuted: amount }),
  release: amount,
  history: historySchema,
  /** The peer's activity record. Absent in files written by earlier releases. */
  activity: activitySchema.optional(),
});
export type SavedRecord = z.infer<typeof recordSchema>;
export type PeerRecord = SavedRecord & { activity: ActivityRecord };

export function isAtLeast(stage: Stage, other: Stage): boolean {
  return STAGES.indexOf(stage) >= STAGES.indexOf(other);
}
