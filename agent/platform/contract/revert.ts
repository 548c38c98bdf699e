/** How `robonet sentinel undo` reverts one node's changes: it calls the API method `FEATURE.revert-node` of each feature that declares it. */
import * as z from 'zod';
import type { ApiMethodSpec } from './contract.ts';

/** A report names at most this many changes, and as many that were skipped. The counts are complete. */
const LISTED_MAX = 20;

export const includeUnverified = z
  .boolean()
  .optional()
  .describe('also revert changes that name an operator whose signature this node has not seen');

export const keepData = z.boolean().optional().describe('leave the data in volumes as it is');

const input = z.strictObject({
  node: z.string().describe("the node's identity"),
  since: z.number().describe('milliseconds since 1970'),
  dryRun: z.boolean().default(false),
  includeUnverified,
  keepData,
});
export type RevertRequest = Readonly<z.infer<typeof input>>;

/** A store key that is about to be reverted. A null value stands for a missing key. */
export interface RevertedKey<Value = unknown> {
  /** The key, without the declared prefix. */
  readonly key: string;
  readonly earlier: Value | null;
  readonly current: Value | null;
  /** All keys under the prefix that are reverted now. */
  readonly together: ReadonlySet<string>;
  readonly dryRun: boolean;
}

/**
 * Overrides how a key is reverted and reported. By default the report names the key, and the earlier value is written.
 */
export interface Reversal {
  readonly name?: string;
  readonly action?: string;
  readonly value?: unknown;
}

const reasons = z.array(z.strictObject({ name: z.string(), reason: z.string() }));

export const revertReportSchema = z.strictObject({
  what: z.string().describe('a plural noun, such as "objects"'),
  reverted: z.number().describe('in a dry run, how many would be'),
  skipped: z.number().describe('changed by somebody else since, or no longer restorable'),
  changes: z.array(
    z.strictObject({ name: z.string(), action: z.string().describe('such as "restore the earlier version"') }),
  ),
  skips: reasons,
  bans: z
    .array(z.strictObject({ aid: z.string(), name: z.string() }))
    .optional()
    .describe('skipped machines that were admitted without a key; `sentinel undo` bans them with `bar`'),
  failures: reasons.optional().describe('what could not be reverted, or does not run afterwards'),
});
export type RevertReport = z.infer<typeof revertReportSchema>;

export function revertReport(
  what: string,
  changes: RevertReport['changes'],
  skips: RevertReport['skips'],
  failures: RevertReport['skips'] = [],
): RevertReport {
  return {
    what,
    reverted: changes.length,
    skipped: skips.length,
    changes: changes.slice(0, LISTED_MAX),
    skips: skips.slice(0, LISTED_MAX),
    ...(failures.length > 0 && { failures }),
  };
}

/**
 * The handler returns each item that the node changed last to its state before the node's first change since that time. It leaves
 * alone what an operator signed and what others changed afterwards. A revert is an ordinary change, and a second run finds nothing to do.
 */
export const revertNodeMethod = {
  summary: "Revert one node's changes since a time.",
  role: 'admin',
  risk: 'write',
  touches: 'unprotected',
  safeguard: 'undo',
  timeline: 'revert changes of nodes',
  isFrequent: true,
  input,
  output: revertReportSchema,
} as const satisfies ApiMethodSpec;
