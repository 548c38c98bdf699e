/** The requests with which a run watches files that have no snapshots: host paths and local volumes. */
import * as z from 'zod';
import { excludes, source } from '../restic/job.ts';

export const watched = z.object({
  source,
  excludes: z.array(excludes.unwrap().element).max(33).readonly().describe('patterns, relative to the source'),
});
export type Watched = z.infer<typeof watched>;

export const watchRequest = z.object({
  sources: z.array(watched).min(1).max(200).readonly().describe('of one app on one node'),
  step: z.enum(['look', 'snapshot', 'pause', 'end']).describe('`end` follows the copy, and the others precede it'),
  since: z.number().optional().describe('for `end`: the `at` of the step before'),
  token: z.string().max(40).optional().describe('for `end`: that of the step before'),
});
export type WatchRequest = z.infer<typeof watchRequest>;

export const observation = z.object({
  fingerprint: z.string().describe('equal before and after a copy that is from one point in time'),
  at: z.number().describe("by the clock of the files' node"),
  changed: z.array(z.array(z.string())).describe('for each source, some of the files that have changed `since`'),
  token: z.string().optional().describe('of the snapshot or the pause'),
  refusal: z.string().optional().describe('why the app was not paused'),
});
export type Observation = z.infer<typeof observation>;
