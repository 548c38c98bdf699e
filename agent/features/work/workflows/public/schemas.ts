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
/** An attempt failed if `error` is set. `interrupted`: by a restart of its node. */
export type Outcome = z.output<typeof outcome>;
