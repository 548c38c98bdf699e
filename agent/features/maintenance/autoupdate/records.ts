/** The feature's keys in the replicated store. */
import * as z from 'zod';
import { AUTO_UPDATE_PREFIX } from '#agent/features/work/workflows/public/schedule-draft.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { isOftenAway } from '#agent/platform/peers/absence.ts';
import { isRemote } from '#agent/platform/peers/remote.ts';
import type { FeatureStore } from '#agent/platform/store/store.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import { appUpdates } from './contract.ts';
import { cron, timezone } from './public/schemas.ts';
import { AUTOUPDATE_LIMITS as LIMITS } from './limits.ts';

export const NODES_KEY = 'approved/nodes';
export const NODES_WORKFLOW = `${AUTO_UPDATE_PREFIX}nodes`;

/** What `status` calls an update that waits for a hold. */
export const UPDATE_OF_PACKAGES = 'the update of packages';

/** The voters' standing approval for the nodes to update themselves. */
export const nodePolicy = z.object({
  cron,
  timezone,
  /** Identities. Empty for all nodes that do not sleep. */
  on: z.array(z.string()),
  mayReboot: z.boolean(),
  setAt: z.number(),
});
export type NodePolicy = z.infer<typeof nodePolicy>;

/** For display and as defaults. The app's workflow holds the schedule that counts. */
const appRecord = appUpdates.extend({
  cron: cron.optional(),
  timezone: timezone.optional(),
  failed: z.array(z.string()),
  /** What the last run found in the app's catalogue, so that the owner hears of it once. */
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

/** The latest run of the nodes' schedule. It gives no rights, because each node checks the policy. */
const run = z.object({
  id: z.string(),
  startedAt: z.number(),
  /** False if a person started it. */
  isUnattended: z.boolean(),
  /** The identities of the nodes that the policy covered at the start. */
  nodes: z.array(z.string()),
  steps: z.array(runStep),
  /** The owner's receivers have been told that it has stopped. */
  isStopReported: z.boolean().optional(),
});
export type Run = z.infer<typeof run>;

export interface Records {
  /** Under `nodes`. */
  readonly nodePolicy: FeatureStore<NodePolicy>;
  readonly apps: FeatureStore<AppRecord>;
  /** Under `run`. */
  readonly runs: FeatureStore<Run>;
  /** By identity: the run whose update a node has not ended yet. */
  readonly unfinished: FeatureStore<string>;
}

export const recordsOf = (store: FeatureStore): Records => ({
  nodePolicy: store.at('approved/', nodePolicy),
  apps: store.at('trusted/apps/', appRecord),
  runs: store.at('trusted/', run),
  unfinished: store.at('trusted/unfinished/', z.string()),
});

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

/** A node that went offline in its update is not left out: the update may be why. */
function isLeftOut(platform: Platform, { unfinished }: Records, node: NodeView): boolean {
  if (node.liveness === 'up' || unfinished.local.get(node.aid) !== undefined) return false;
  return isOftenAway(platform, node) || isLongOffline(node, platform.clock.wall());
}

/** For the update of another node: this one may be rebooting for its own, or be needed for the quorum. */
export function mustBeOnline(platform: Platform, records: Records, policy: NodePolicy, node: NodeView): boolean {
  const areBothRemote = isRemote(node) && isRemote(platform.members.self());
  if (areBothRemote || isLeftOut(platform, records, node)) return false;
  return isCovered(policy, node) || (node.voter && node.capabilities?.sleeps !== true);
}
