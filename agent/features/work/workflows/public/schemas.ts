import * as z from 'zod';
import { storedValue } from './records.ts';

export const problem = z.object({ path: z.array(z.union([z.string(), z.number()])), text: z.string() });

/** Versions of stored files, by name. */
export const versions = z.record(z.string(), z.string());
export const outcome = z.object({
  output: z.unknown().optional(),
  outputDropped: z.literal(true).optional(),
  outputObject: storedValue.optional(),
  stored: versions.optional(),
  error: z.string().optional(),
  interrupted: z.literal(true).optional(),
});
export type WorkflowProblem = z.output<typeof problem>;
/** The outcome of an attempt. It failed if `error` is set; `interrupted` means that its node restarted. */
export type Outcome = z.output<typeof outcome>;
