/** The data that Sentinel shares and stores. */
import * as z from 'zod';

export const STAGES = ['normal', 'alert', 'quarantine', 'disconnect'] as const;
export type Stage = (typeof STAGES)[number];

export const stageSchema = z.enum(STAGES);
export const modeSchema = z.enum(['enforce', 'observe']);
export type Mode = z.infer<typeof modeSchema>;

const amount = z.number().min(0);

export const findingSchema = z.object({
  measure: z.enum(['messages', 'methods', 'malformed', 'violations', 'refused', 'ports']),
  rule: z.enum(['hard', 'statistical', 'advisory']).describe('an advisory finding never leads beyond an alert'),
  usualMax: amount.describe('the usual range is from 0 to this'),
  seen: amount,
});
export type Finding = z.infer<typeof findingSchema>;

/** What an observer signs. `release` is the store revision of the target's latest release, which voids earlier reports. */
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

/** What survives a restart, per peer. */
export const recordSchema = z.object({
  baseline: z.object({ minutes: amount, mean: amount, deviation: amount }),
  ladder: z.object({ stage: stageSchema, finding: findingSchema.nullable(), points: amount, quietWindows: amount, quarantines: amount }),
  accusations: z.object({ confirmed: amount, refuted: amount }),
  release: amount,
  history: historySchema,
});
export type PeerRecord = z.infer<typeof recordSchema>;

export function isAtLeast(stage: Stage, other: Stage): boolean {
  return STAGES.indexOf(stage) >= STAGES.indexOf(other);
}
