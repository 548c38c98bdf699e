/** The feature's keys in the key-value store. */
import * as z from 'zod';
import { wasCancelled } from '#agent/features/cluster/members/public/rollout/approved.ts';
import type { FeatureStore } from '#agent/platform/store/store.ts';
import { type Channel, channel, installation, source } from '../public/schemas.ts';

/**
 * The key of the owner's consent to contact an address and, with a schedule, to install the releases that it offers.
 */
export const CHANNEL_KEY = 'approved/channel';
/** The key of the rollout that the owner confirmed or cancelled last. */
export const CONFIRMED_KEY = 'approved/rollout';
/** The key of the rollout that the schedule began last. */
export const SCHEDULED_KEY = 'trusted/rollout';
export const PROGRESS_KEY = 'trusted/progress';
export const CHECK_KEY = 'trusted/check';
/** The prefix of the keys that record, for each subject, the last notification that was sent. */
export const NOTIFIED_PREFIX = 'trusted/notified/';

export const rollout = z.object({
  /** The ID of this attempt. Each attempt gets a new ID, so that a node on which the release failed tries again. */
  id: z.string().max(32),
  /** The version to install. A node installs it only if the signed manifest has the same version. */
  version: z.string().max(64),
  source,
  manifest: z.string(),
  signatures: z.string(),
  isCancelled: z.boolean(),
});
export type Rollout = z.output<typeof rollout>;

const progress = z.object({
  rollout: z.string(),
  version: z.string().optional(),
  /** The nodes' steps. A node is listed from before it is requested to install until it is done. */
  turns: z.array(installation.extend({ node: z.string(), since: z.number() })),
});
export type Turn = z.output<typeof progress>['turns'][number];

const check = z.object({
  url: z.string(),
  at: z.number(),
  version: z.string().nullable(),
  error: z.string().nullable(),
  /** The number of checks that have failed in a row. */
  failures: z.int(),
  /** The time of the first check in the current series of failures. */
  failingSince: z.number().optional(),
});
export type Check = z.output<typeof check>;

export interface Records {
  readonly channel: Channel | undefined;
  /** The last check of the current channel. Undefined if there was none since the owner's last decision. */
  readonly check: Check | undefined;
  /** The latest rollout, even if it is cancelled. */
  readonly latest: Rollout | undefined;
  /** True if the schedule began `latest`, and false if the owner did. */
  readonly isScheduled: boolean;
  /** The rollout that the nodes must install. Undefined if there is none, or it is cancelled. */
  readonly rollout: Rollout | undefined;
  /** The nodes' steps in `rollout`. */
  readonly turns: readonly Turn[];
  /** The nodes' steps in an earlier attempt at the same version. Empty once `rollout` has steps of its own. */
  readonly earlierTurns: readonly Turn[];
  readonly progressRevision: number;
}

/** Reads the feature's records from this node's copy of the key-value store. */
export function readRecords(store: FeatureStore): Records {
  const consent = store.at('', channel).local.get(CHANNEL_KEY);
  const followed = consent?.value;
  const confirmed = store.at('', rollout).local.get(CONFIRMED_KEY);
  const scheduled = store.at('', rollout).local.get(SCHEDULED_KEY);
  // Any node can write the scheduled rollout, so it counts only within what the owner has approved.
  const isScheduled =
    scheduled !== undefined &&
    followed?.cron != null &&
    'url' in scheduled.value.source &&
    scheduled.value.source.url === followed.url &&
    scheduled.value.version !== confirmed?.value.version &&
    scheduled.revision > (confirmed?.revision ?? 0);
  const stored = (isScheduled ? scheduled : confirmed)?.value;
  const latest = stored !== undefined && wasCancelled(store, stored.id) ? { ...stored, isCancelled: true } : stored;
  const wanted = latest?.isCancelled === false ? latest : undefined;
  const progressed = store.at('', progress).local.get(PROGRESS_KEY);
  const checked = store.at('', check).local.get(CHECK_KEY);
  // The owner's later decision may follow from what the address offers now, so the leader checks again.
  const decidedAt = Math.max(consent?.revision ?? Infinity, confirmed?.revision ?? 0);
  const isCheckCurrent = checked !== undefined && checked.value.url === followed?.url && checked.revision > decidedAt;
  const isRepeated =
    wanted !== undefined && progressed?.value.version === wanted.version && progressed.value.rollout !== wanted.id;
  return {
    channel: followed,
    check: isCheckCurrent ? checked.value : undefined,
    latest,
    isScheduled,
    rollout: wanted,
    turns: wanted !== undefined && progressed?.value.rollout === wanted.id ? progressed.value.turns : [],
    earlierTurns: isRepeated ? progressed.value.turns : [],
    progressRevision: progressed?.revision ?? 0,
  };
}
