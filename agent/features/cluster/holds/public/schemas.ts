/** The request that a feature makes before it interrupts a node or an app, and the response. */
import * as z from 'zod';

export const interruption = z.object({
  what: z.string().min(1).max(200).describe('a noun phrase for `status`, such as "the reboot"'),
  id: z.string().max(200).optional().describe('distinguishes it from the next change with the same `what`'),
  app: z.string().max(100).optional().describe('the only app that it interrupts; without it, the whole node'),
  isUnattended: z.boolean().optional().describe('a schedule started it, so it also waits for the weekly window'),
  isPreview: z.boolean().optional().describe('a plan asks, so `status` lists nothing and no limit starts'),
});
export type Interruption = z.infer<typeof interruption>;

export const postponement = z.object({
  reason: z.enum(['hold', 'window']),
  text: z.string().describe('completes "… waits for", as in "the hold of motors (container driver)"'),
  opensAt: z.number().nullable().describe("when the weekly window opens, by the node's clock"),
  retryMs: z.number().describe('ask again after this time, or `status` stops listing the change'),
});
export type Postponement = z.infer<typeof postponement>;

const holdView = z.object({
  app: z.string().nullable().describe('null for a program of the host'),
  holder: z.string().describe('the container, or the program and its reason'),
  state: z.enum(['active', 'expired', 'overridden']),
  endsInMs: z.number().nullable().describe('until the limit ends it; null while no change has waited for it'),
});
export type HoldView = z.infer<typeof holdView>;

export const nodeHolds = z.object({
  holds: z.array(holdView),
  waiting: z.array(z.object({ what: z.string(), app: z.string().nullable(), waitsFor: z.string() })),
  window: z.string().nullable().describe('the setting `holds.window`'),
});

export const holdsRow = nodeHolds.extend({
  node: z.string(),
  error: z.string().nullable().describe('why nothing is known of the node'),
});
export type HoldsRow = z.infer<typeof holdsRow>;

export const overridden = z.object({
  node: z.string(),
  holds: z.array(z.string()).describe('the holds that no longer count'),
  changes: z.array(z.string()).describe('the waiting changes that now proceed'),
});
