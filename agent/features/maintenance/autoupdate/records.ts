/** The feature's keys in the key-value store. */
import { NODE_INTERRUPTIONS } from '#agent/features/cluster/holds/public/interruptions.ts';
import * as z from 'zod';
import { AUTO_UPDATE_PREFIX } from '#agent/features/work/workflows/public/schedule-draft.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { isOftenAway } from '#agent/platform/peers/absence.ts';
import { isRemote } from '#agent/platform/peers/remote.ts';
import { successorOf } from '#agent/platform/peers/successor.ts';
import type { FeatureStore } from '#agent/platform/store/store.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import { appUpdates } from './contract.ts';
import { cron, timezone } from './public/schemas.ts';
import { AUTOUPDATE_LIMITS as LIMITS } from './limits.ts';

export const NODES_KEY = 'approved/nodes';
export const NODES_WORKFLOW = `${AUTO_UPDATE_PREFIX}nodes`;

/** What `status` calls an update that waits for a hold. */
export const UPDATE_OF_PACKAGES = NODE_INTERRUPTIONS.packages;

/** The voters' standing approval for the nodes to update themselves. */
export const nodePolicy = z.object({
  cron,
  timezone,
  /** The identities of the nodes to update. Empty means all nodes that do not sleep. */
  on: z.array(z.string()),
  mayReboot: z.boolean(),
  setAt: z.number(),
});
export type NodePolicy = z.infer<typeof nodePolicy>;

/**
 * The stored state of an app's unattended updates. `cron` and `timezone` serve only for display and as defaults; the
 * app's workflow holds the effective schedule.
 */
const appRecord = appUpdates.extend({
  cron: cron.optional(),
  timezone: timezone.optional(),
  failed: z.array(z.string()),
  /** What the last run found in the app's catalogue, kept so that the owner is notified of it only once. */
  notified: z.string().optional(),
  /** The last update, which the mesh still undoes if it fails during its probation. */
  installed: z
    .object({
      version: z.string(),
      digests: z.array(z.string()),
      images: z.string(),
      isPostponed: z.boolean().optional(),
    })
    .optional(),
});
export type AppRecord = z.infer<typeof appRecord>;

export const UNCHECKED: AppRecord = { minAgeMs: 0, checkedAt: null, available: [], last: null, failed: [] };

const runStep = z.object({
  node: z.string(),
  state: z.enum(['preparing', 'changing', 'done', 'failed', 'excluded']),
  text: z.string(),
  since: z.number(),
  /** When the node first responded with an error, if it has done so ever since. */
  failingSince: z.number().optional(),
});
export type RunStep = z.infer<typeof runStep>;

export const isUnderWay = ({ state }: RunStep): boolean => state === 'preparing' || state === 'changing';

/** The latest run of the nodes' schedule. The record grants no rights, because each node checks the policy itself. */
const run = z.object({
  id: z.string(),
  startedAt: z.number(),
  /** True if the schedule started the run, and false if a person did. */
  isUnattended: z.boolean(),
  /** The identities of the nodes that the policy covered at the start. */
  nodes: z.array(z.string()),
  steps: z.array(runStep),
  /** True once the alert receivers have been notified that the run has stopped. */
  isStopReported: z.boolean().optional(),
});
export type Run = z.infer<typeof run>;

export interface Records {
  /** The approved schedule of the nodes, under the key `nodes`. */
  readonly nodePolicy: FeatureStore<NodePolicy>;
  readonly apps: FeatureStore<AppRecord>;
  /** The latest run of the nodes' schedule, under the key `run`. */
  readonly runs: FeatureStore<Run>;
  /** The ID of the run in which a node began an update that has not ended, keyed by the node's identity. */
  readonly unfinished: FeatureStore<string>;
}

export const recordsOf = (store: FeatureStore): Records => ({
  nodePolicy: store.at('approved/', nodePolicy),
  apps: store.at('trusted/apps/', appRecord),
  runs: store.at('trusted/', run),
  unfinished: store.at('trusted/unfinished/', z.string()),
});

/** Returns the approved schedule of the nodes, in which each replaced node is named by its replacement. */
export function nodePolicyOf(
  { node }: Pick<Platform, 'node'>,
  records: Pick<Records, 'nodePolicy'>,
): NodePolicy | undefined {
  const policy = records.nodePolicy.local.get('nodes')?.value;
  if (policy === undefined || policy.on.length === 0) return policy;
  const status = node.status();
  return { ...policy, on: policy.on.map((aid) => successorOf(aid, status)) };
}

export function isCovered({ on }: NodePolicy, { aid, liveness, capabilities }: NodeView): boolean {
  return (
    liveness !== 'left' &&
    (on.length === 0 ? capabilities?.sleeps !== true && capabilities?.drain === undefined : on.includes(aid))
  );
}

/** Whether the node has been offline for longer than a reboot takes. */
export function isLongOffline({ self, liveness, lastSeen }: NodeView, now: number): boolean {
  return !self && liveness !== 'up' && now - (lastSeen ?? 0) > LIMITS.absenceMs;
}

/**
 * Whether updates continue without this offline node. A node that went offline during its update is never left out,
 * because the update may be the cause.
 */
function isLeftOut(platform: Platform, { unfinished }: Records, node: NodeView): boolean {
  if (node.liveness === 'up' || unfinished.local.get(node.aid) !== undefined) return false;
  return isOftenAway(platform, node) || isLongOffline(node, platform.clock.wall());
}

/**
 * Whether `node` must be online before another node updates, because it may be rebooting for its own update or be
 * needed for the quorum.
 */
export function mustBeOnline(platform: Platform, records: Records, policy: NodePolicy, node: NodeView): boolean {
  const areBothRemote = isRemote(node) && isRemote(platform.members.self());
  if (areBothRemote || isLeftOut(platform, records, node)) return false;
  return isCovered(policy, node) || (node.voter && node.capabilities?.sleeps !== true);
}
