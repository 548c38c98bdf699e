/** The requests with which a run watches files that have no snapshots: host paths and local volumes. */
import * as z from 'zod';
import { excludes, source } from '../restic/job.ts';

/** The most files of one source that a scan names as changed, and that may grow during a copy. */
export const CHANGED_FILES_MAX = 200;
export const COMPARED_CHUNKS_MAX = 500;

const file = z.string().max(4_096).describe('relative to the source');
const chunk = z.object({ offset: z.int().min(0), length: z.int().min(0), sha256: z.string().regex(/^[\da-f]{64}$/) });
export type Chunk = z.infer<typeof chunk>;
const fileState = z.object({ size: z.number(), times: z.string() });
export type FileState = z.infer<typeof fileState>;

export const watched = z.object({
  source,
  excludes: z.array(excludes.unwrap().element).max(33).readonly().describe('patterns, relative to the source'),
  separate: z
    .array(file)
    .max(CHANGED_FILES_MAX)
    .readonly()
    .optional()
    .describe('the files whose sizes and times are in `states` instead of the fingerprint'),
});
export type Watched = z.infer<typeof watched>;

export const watchRequest = z.object({
  sources: z.array(watched).min(1).max(200).readonly().describe('of one app on one node'),
  step: z
    .enum(['look', 'snapshot', 'pause', 'end', 'compare'])
    .describe('`end` and `compare` follow the copy, and the others precede it'),
  copied: z
    .object({ file, chunks: z.array(chunk).max(COMPARED_CHUNKS_MAX).readonly() })
    .optional()
    .describe('for `compare`: what was copied of a file of the first source'),
  since: z.number().optional().describe('for `end`: the `at` of the step before'),
  token: z.string().max(40).optional().describe('for `end`: that of the step before'),
});
export type WatchRequest = z.infer<typeof watchRequest>;

export const observation = z.object({
  fingerprint: z.string().describe('equal before and after a copy that is from one point in time'),
  at: z.number().describe("by the clock of the files' node"),
  changed: z.array(z.array(z.string())).describe('for each source, some of the files that have changed `since`'),
  states: z.array(z.array(fileState)).optional().describe('for each source, of its `separate` files'),
  isMatch: z.boolean().optional().describe('for `compare`: the file still has those chunks'),
  token: z.string().optional().describe('of the snapshot or the pause'),
  refusal: z.string().optional().describe('why the app was not paused'),
});
export type Observation = z.infer<typeof observation>;
