import * as z from 'zod';
import { nodeReference } from '#agent/platform/contract/inputs.ts';
import { CHANGE_STATES } from './change-states.ts';
import { CONFIG_LIMITS } from './limits.ts';

export const key = z.string().min(1).max(200);
export const layer = z.string().describe('`default`, `mesh`, `label KEY=VALUE`, `config.yaml` or `node NAME`');
export const value = z.unknown().describe('null if not set');

export const changeView = z.object({
  version: z.int(),
  id: z.string(),
  at: z.number().describe('milliseconds since 1970'),
  by: z.string(),
  reason: z.string(),
  state: z.enum(CHANGE_STATES),
  edits: z.array(
    z.object({
      layer,
      key: z.string(),
      from: value,
      to: value,
      overrides: z.unknown().describe('the value in config.yaml that it replaces, or null'),
    }),
  ),
  cancels: z.int().nullable().describe('the version of the rollout that it stops'),
  stages: z.array(z.array(z.string())).describe('empty unless it is staged'),
  waitingFor: z.array(z.string()),
  reverts: z.array(z.object({ node: z.string(), why: z.string() })),
});
export type ChangeView = z.infer<typeof changeView>;

export const delivery = z.object({
  current: z.array(z.string()).describe('nodes that have processed the change'),
  pending: z.array(z.string()).describe('nodes that will when they are back'),
  conflicts: z.array(z.string()),
});
export type Delivery = z.infer<typeof delivery>;

export const changeRequest = z.strictObject({
  /**
   * The settings to change. An edit's `text` is parsed as on the command line. With neither `text` nor `value`, the key
   * is unset.
   */
  edits: z
    .array(
      z.strictObject({
        node: nodeReference.optional(),
        label: key.optional(),
        key,
        text: z.string().max(CONFIG_LIMITS.changeBytesMax).optional(),
        value: z.unknown().optional(),
      }),
    )
    .max(1_000)
    .readonly()
    .default([]),
  /** Whether to also unset every setting that `edits` does not name, except node names. */
  prune: z.boolean().default(false),
  rollBackTo: z.union([z.int().min(0), z.literal('previous')]).optional(),
  /** The re-flashed node that is to get its former name, labels and settings. */
  restore: nodeReference.optional(),
  staged: z
    .strictObject({
      canary: nodeReference.optional(),
      check: z.string().min(1).max(1_000).optional(),
      soakMs: z.number().min(0).max(CONFIG_LIMITS.soakMsMax).default(CONFIG_LIMITS.soakMsDefault),
    })
    .optional(),
  /** The version that the change is expected to get. The change is refused if it would get another. */
  ifVersion: z.int().optional(),
  by: z.string().min(1).max(100).default('a local user'),
  reason: z.string().max(160).default(''),
  dryRun: z.boolean().default(false),
});
export type ChangeInput = z.input<typeof changeRequest>;
