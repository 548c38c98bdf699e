/** The inputs and results that the scheduling methods and their declared changes share. */
import * as z from 'zod';
import { serviceName } from '#agent/features/deploy/services/public/spec.ts';
import { approvalReason, nodeReference } from '#agent/platform/contract/inputs.ts';

export const cron = z.string().min(1).max(100).describe('minute, hour, day, month and weekday');
export const timezone = z.string().min(1).max(64);
export const minAgeMs = z.int().min(0).describe('how old an image must be');

const scheduling = {
  isOff: z.boolean().default(false),
  cron: cron.optional(),
  timezone: timezone.optional(),
  reason: approvalReason.optional(),
};
export const appScheduleInput = z.strictObject({ name: serviceName, minAgeMs: minAgeMs.optional(), ...scheduling });
export const nodeScheduleInput = z.strictObject({
  on: z.array(nodeReference).max(100).optional(),
  mayReboot: z.boolean().optional(),
  ...scheduling,
});

export const scheduled = z.object({
  workflow: z.string(),
  description: z.string(),
  nextAt: z.number().nullable(),
  warnings: z.array(z.string()),
  request: z.string().nullable().describe('the request that awaits approval'),
});
export type Scheduled = z.infer<typeof scheduled>;

export const runResult = z.object({
  text: z.string(),
  isUndone: z.boolean().optional(),
  isIncomplete: z.boolean().optional().describe('an offline server was left out'),
});
export type RunResult = z.infer<typeof runResult>;
