import * as z from 'zod';
import { RELEASES_PREFIX } from '#agent/features/storage/objects/public/releases.ts';
import type { Immutable } from '#agent/platform/contract/contract.ts';
import { releaseAddress } from '#agent/platform/contract/inputs.ts';

/**
 * The default schedule for updates of roboNet: Sunday at 05:00, after the default times of the packages' and the apps'
 * updates.
 */
export const DEFAULT_CRON = '0 5 * * 0';

export const address = releaseAddress;

export const source = z.union([
  z.strictObject({ url: address }),
  z.strictObject({ file: z.string().startsWith(RELEASES_PREFIX).max(300).describe('a stored robonet-update.tar') }),
]);
export type Source = z.output<typeof source>;

export const channel = z.object({
  url: address,
  cron: z.string().max(100).nullable().describe('when a new release is installed; null to only report it'),
  timezone: z.string().max(64),
});
export type Channel = z.output<typeof channel>;

const nodeState = z.object({
  name: z.string(),
  version: z.string().nullable(),
  state: z.enum(['current', 'waiting', 'offline', 'updating', 'failed', 'skipped']),
  detail: z.string(),
});
export type NodeState = z.output<typeof nodeState>;

export const updateStatus = z.object({
  defaultUrl: z.string().nullable().describe('from the release that this node runs'),
  channel: channel.nullable(),
  check: z.object({ at: z.number(), version: z.string().nullable(), error: z.string().nullable() }).nullable(),
  rollout: z
    .object({ version: z.string(), source, state: z.enum(['running', 'stopped', 'incomplete', 'done']) })
    .nullable()
    .describe('`incomplete` if only offline or skipped nodes remain'),
  cancelled: z.string().nullable().describe('a version that some nodes lack, and that no schedule will install'),
  nodes: z.array(nodeState),
});
export type UpdateStatus = Immutable<z.output<typeof updateStatus>>;

export const planned = z.object({
  description: z.string().describe('completes "Would …"'),
  request: z.string().nullable().describe('the request that awaits approval'),
});
export type Planned = z.output<typeof planned>;

export const installation = z.object({
  phase: z.enum(['downloading', 'restarting', 'done', 'failed', 'skipped']),
  detail: z.string().max(500),
});
export type Installation = z.output<typeof installation>;
