/** The configuration's records in the key-value store (docs/internals/config.md). */
import * as z from 'zod';

const assignment = z.object({
  /** The layer that the assignment belongs to: `mesh`, `label:KEY=VALUE` or `node:IDENTITY`. */
  scope: z.string(),
  key: z.string(),
  /** The value to set, or absent to unset the key. Null hides a map entry of config.yaml. */
  value: z.unknown().optional(),
  /** The value in the node's config.yaml that the operator was shown and replaced. */
  overrides: z.unknown().optional(),
});
export type Assignment = z.infer<typeof assignment>;

export const entrySchema = assignment.extend({ version: z.int() });
export type Entry = z.infer<typeof entrySchema>;

export const changeSchema = z.object({
  version: z.int(),
  id: z.string(),
  at: z.number(),
  by: z.string(),
  reason: z.string(),
  edits: z.array(assignment.extend({ previous: z.unknown().optional() })),
  rollout: z
    .object({ stages: z.array(z.array(z.string())), soakMs: z.number(), check: z.string().optional() })
    .optional(),
  /** The version of a rollout that this change stops. */
  cancels: z.int().optional(),
  /** The ID of the former node whose settings this change gives to a re-flashed machine. */
  restores: z.string().optional(),
});
export type Change = z.infer<typeof changeSchema>;
export type Edit = Change['edits'][number];

/** A node's result of trying a staged change. */
export const outcomeSchema = z.object({ failure: z.string().nullable() });
export type Outcome = z.infer<typeof outcomeSchema>;

export interface History {
  readonly baseline: readonly Entry[];
  /** The changes since the baseline, oldest first. */
  readonly changes: readonly Change[];
  readonly reports: readonly (Outcome & { readonly aid: string; readonly version: number })[];
}
