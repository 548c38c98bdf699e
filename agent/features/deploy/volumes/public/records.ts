/** What the replicated store holds about the volumes of one service (docs/internals/volumes.md). */
import * as z from 'zod';
import { undoPoint } from '#agent/platform/definitions/undo-points.ts';
import { DAY } from '#core/time/time.ts';
import { VOLUME_LIMITS as LIMITS } from './limits.ts';
import { parseSnapshot, SNAPSHOT_ID } from './snapshot-id.ts';

/** The number of latest marks that are always kept, however soon they follow the previous mark. */
const LATEST_MARKS = 3;

/** The key prefixes of volumes in the store. Only a key under `approved/` lets a node delete data. */
export const KEYS = {
  /** The record of each volume set. Followed by `SERVICE`. */
  sets: 'trusted/sets/',
  /** The removed volume sets. Followed by the `id` of the set. */
  removed: 'approved/removed/',
  /** The retention rules for snapshots. Followed by `SERVICE.ID`. */
  retention: 'approved/retention/',
  /** The single snapshots to delete. Followed by `SERVICE.ID/SNAPSHOT`. */
  removedSnapshots: 'approved/removed-snapshots/',
  /**
   * The single volumes to delete. Followed by `SERVICE.ID/VOLUME`. The value is the epoch in which the holder deletes
   * the folder.
   */
  removedVolumes: 'approved/removed-volumes/',
  /**
   * The ranges of snapshots to delete. Followed by `SERVICE.ID/SNAPSHOT`. The range lies between the snapshot in the
   * value and the snapshot in the key.
   */
  removedRanges: 'approved/removed-ranges/',
  /** The size limits. Followed by `SERVICE.ID/VOLUME`. */
  limits: 'approved/limits/',
} as const;

/**
 * The name of a service or volume set. It is restricted, like `volumeName` and `snapshotId`, because it becomes part of
 * paths.
 */
export const serviceName = z
  .string()
  .regex(/^[a-z0-9][a-z0-9-]{0,39}(?:@[\w-]{1,100})?$/, { error: 'expected the name of a service' });
export const volumeName = z.string().regex(/^[a-zA-Z0-9][\w.-]{0,63}$/, { error: 'expected the name of a volume' });
export const snapshotId = z
  .string()
  .max(60)
  .regex(SNAPSHOT_ID, { error: 'expected a snapshot as `robonet volume snapshots` lists it' });

export const removedRange = z.object({ after: snapshotId.nullable() });
/** The size limit of a volume in bytes, or 0 for none. */
export const sizeLimit = z.int().min(0);

export const volumeKind = z.enum(['replicated', 'local']);
export type VolumeKind = z.infer<typeof volumeKind>;

/** The changes on `node` after the time `since` by its own clock, which a takeover has lost. */
export const loss = z.object({
  node: z.string(),
  since: z.number(),
  maxMs: z.number(),
  snapshot: snapshotId.optional().describe('the snapshot from which the service went on'),
  isAccepted: z.boolean().optional().describe('the owner asked for this takeover'),
  isUnsynced: z.boolean().optional().describe('the service had synced none of these changes'),
  mayLackFilesBeside: z
    .boolean()
    .optional()
    .describe(
      'the service may also lack files other than journals that it had saved beside a mounted file, however old',
    ),
  until: z
    .number()
    .nullable()
    .optional()
    .describe(
      'only for a pinned holder: its last change, or null until it reports that; maxMs then assumes that it was off',
    ),
});
/** The writes to a volume that a takeover may have left behind on its previous holder. */
export type LostWrites = z.infer<typeof loss>;

/** A former holder's last state, which the service went on without. */
export const setAside = z.object({
  snapshot: snapshotId,
  node: z.string().describe('the former holder'),
  volumes: z.array(volumeName).readonly(),
  bytes: z.number().nullable().describe('the file data that the service went on without; null if unknown'),
});
export type SetAside = z.infer<typeof setAside>;

const periods = z.int().min(0).max(LIMITS.retainedSnapshotsMax);
export const retention = z.object({ tenMinutely: periods, hourly: periods, daily: periods, weekly: periods });

const containerNames = z.array(z.string()).readonly();

/** The containers that an update concerns, and the volumes that they can write. No other container mounts those. */
const updateGroup = z.object({ containers: containerNames, volumes: z.array(volumeName).readonly() });
export type UpdateGroup = z.infer<typeof updateGroup>;

/** The part of a service that an update concerns. */
const updateScope = z.object({
  /** The containers that differ between the two versions. Absent if all do. */
  changed: containerNames.optional(),
  /** Absent if the update concerns the whole service. */
  group: updateGroup.optional(),
});
export type UpdateScope = z.infer<typeof updateScope>;

/** The data as the version `from` of the service left it, before `to` first started. */
export const mark = updateScope.extend({ snapshot: snapshotId, from: z.string().nullable(), to: z.string() });
export type Mark = z.infer<typeof mark>;

/**
 * An update whose version may have exchanged data with the outside, and has not passed its trial. `snapshot` and `from`
 * are from before the first such update; the other fields describe the latest version that was tried on its data.
 */
const keptUpdate = mark.extend({
  /** The id of the deployment that asked for `to`. */
  deployment: z.string(),
  /** How often that deployment has started `to`. */
  starts: z.int(),
  hasFailed: z.boolean(),
  /** True if the group may have exchanged data with the service's other containers, and so changed their volumes. */
  hasReachedOthers: z.boolean().optional(),
});
export type KeptUpdate = z.infer<typeof keptUpdate>;

/** Returns the group whose volumes return when the owner rolls back to `snapshot`, or undefined if all volumes do. */
export function groupToRestore(kept: KeptUpdate, snapshot: string): UpdateGroup | undefined {
  return snapshot === kept.snapshot && kept.hasFailed && kept.hasReachedOthers !== true ? kept.group : undefined;
}

/**
 * The snapshot from before a node changed a service's data, for `sentinel undo`. `replacedBy` names whoever has
 * imported or restored data afterwards.
 */
const dataPoint = undoPoint.extend({ snapshot: snapshotId.nullable(), replacedBy: z.string().optional() });
const holderPoint = undoPoint.extend({ holder: z.string() });

/**
 * An import whose data is not in place yet. The epoch `epoch` begins with what its holder has staged under `id`. The
 * snapshot `undo` has the earlier contents.
 */
const pendingImport = z.object({ id: z.int(), epoch: z.int(), undo: snapshotId.nullable() });
export type PendingImport = z.infer<typeof pendingImport>;

export const volumeSet = z.object({
  id: z.string().regex(/^[0-9a-f]{12}$/),
  /** The names that the set had before its service was renamed, oldest first. Its folders and keys keep the first. */
  formerNames: z.array(serviceName).readonly().optional(),
  /** A counter that rises with each new holder, restore and import. */
  epoch: z.int().min(1),
  holder: z.string(),
  /** The node to which the owner has moved the volumes, until their next hand-over. It becomes the app's home. */
  chosenHolder: z.string().optional(),
  /** The nodes that lost the volumes because their disk failed, and have not held them since. No app returns there. */
  brokenHolders: z.array(z.string()).readonly().optional(),
  /**
   * Set while the holder reboots: the snapshot with all that the stopped service has written. The service does not
   * start until the holder has removed this field, so a standby with that snapshot takes over without a loss. Never set
   * in a pinned record.
   */
  rebootSnapshot: snapshotId.optional(),
  /** The snapshot from which this epoch starts. */
  base: snapshotId.nullable(),
  /** The nodes that keep a copy. Only the holder adds to this list, and only these nodes may take over. */
  standbys: z.array(z.string()).readonly(),
  /**
   * The standbys that have everything that the service has synced, and everything older than `unsyncedMsMax`. Only they
   * take over by themselves, unless the policy accepts a loss. Absent if there is none, as in every pinned record.
   */
  completeStandbys: z.array(z.string()).readonly().optional(),
  /**
   * How long an earlier holder may still write, counted from when the new holder learns of this record. The holder then
   * sets it to 0.
   */
  waitMs: z.int().min(0),
  /**
   * True if no standby may take over unless the owner declares the holder off, so that the holder needs no lease.
   * `devices` describes an exception.
   */
  isPinned: z.boolean(),
  /**
   * The service's hardware devices that exist only once. If the record is pinned, they renew the holder's lease, and the
   * owner may have a standby take over once another node has them.
   */
  devices: z.array(z.string()).readonly().optional(),
  /** The service's device names that two nodes have had at the same time. */
  sharedDevices: z.array(z.string()).readonly().optional(),
  /** Former holders that have not learned of their replacement, and would write again if one of `devices` returned. */
  unawareHolders: z.array(z.string()).readonly().optional(),
  /** True if the holder's agent has shut down cleanly, and has the longer lease. */
  isPaused: z.boolean(),
  /** True while a standby does not respond, so that reads with a quorum renew the lease in place of promises. */
  isDegraded: z.boolean(),
  /** The kind of each existing volume, by name. A volume that is listed here is never created again. */
  volumes: z.record(volumeName, volumeKind),
  /**
   * The placement settings that the service last had, which still apply after it is stopped. An empty `on` allows all
   * nodes.
   */
  policy: z
    .object({
      on: z.array(z.string()).readonly(),
      copies: z.int().min(1),
      isManual: z.boolean().optional(),
      acceptsLoss: z.boolean().optional(),
    })
    .optional(),
  /**
   * The changes that the last takeover lost, until they are dismissed. `earlierLosses` has the same for earlier
   * takeovers.
   */
  loss: loss.nullable(),
  earlierLosses: z.array(loss).readonly().optional(),
  /**
   * The snapshots of unreplicated changes that the holder has fetched, oldest first. They stay until the owner deletes
   * them, also after their loss is dismissed.
   */
  setAside: z.array(setAside).readonly().optional(),
  /** The epochs that began from an older snapshot and abandoned later changes, oldest first. */
  forks: z
    .array(z.object({ epoch: z.int(), base: snapshotId }))
    .readonly()
    .optional(),
  /** The version of the service that clients last reached. */
  version: z.string().optional(),
  /** The snapshots from before updates, oldest first. Thinning keeps them. */
  marks: z.array(mark).readonly().optional(),
  /** The snapshots that a person has asked for, oldest first. Neither thinning nor a full disk deletes them. */
  requestedSnapshots: z.array(snapshotId).readonly().optional(),
  /** The snapshots for `sentinel undo`, oldest first. Thinning keeps them. */
  dataPoints: z.array(dataPoint).readonly().optional(),
  holderPoints: z.array(holderPoint).readonly().optional(),
  /**
   * The update that is on trial. While this is set, no data has entered or left the service since its snapshot, and
   * its `epoch` replicates nothing newer.
   */
  trial: mark.extend({ epoch: z.int() }).optional(),
  /**
   * Set instead of `trial` if only a group of the containers is on trial. No data has entered or left that group since
   * the snapshot. All volumes are replicated as usual, so any holder must undo the group's volumes, in any epoch.
   */
  groupTrial: mark.extend({ group: updateGroup }).optional(),
  /** While this is set, the data is replicated as usual, and only a version that the owner asks for starts on it. */
  keptUpdate: keptUpdate.optional(),
  /** The last import, until the holder has moved the imported volumes into place. */
  pendingImport: pendingImport.optional(),
  /** The id of the last import, from which a resumed restore learns that its data is already in use. */
  lastImport: z.int().optional(),
});
export type VolumeSet = Readonly<z.infer<typeof volumeSet>>;

export const removal = z.object({
  service: serviceName,
  formerNames: volumeSet.shape.formerNames,
  holder: z.string(),
  volumes: z.array(volumeName),
});

/** What identifies a set's data besides its name. */
export type SetIdentity = Pick<VolumeSet, 'id' | 'formerNames'>;

/** Returns `SERVICE.ID`, the name of a set's folders and of its approved keys. */
export const folderNameOf = (service: string, { id, formerNames = [] }: SetIdentity): string =>
  `${formerNames[0] ?? service}.${id}`;

/**
 * Whether the record lists no volume. The first start or import has then not succeeded yet, so another node may replace
 * the record.
 */
export const isEmpty = ({ volumes }: VolumeSet): boolean => Object.keys(volumes).length === 0;

export function volumesOfKind({ volumes }: VolumeSet, kind: VolumeKind): readonly string[] {
  return Object.keys(volumes).filter((name) => volumes[name] === kind);
}

/**
 * The snapshots that thinning must keep. Undo points that ended before `cutoff` have expired. The snapshot from which
 * the service went on after a loss is the parent with which the lost changes are measured and copied.
 */
export function keptSnapshots(record: VolumeSet, cutoff: number): readonly string[] {
  const { marks = [], requestedSnapshots = [], dataPoints = [], earlierLosses = [], loss: latest } = record;
  const kept = [...marks, ...dataPoints.filter(({ until }) => until >= cutoff), ...earlierLosses, latest];
  return [...kept.flatMap((each) => each?.snapshot ?? []), ...requestedSnapshots];
}

/** Records that the changes between the base and this epoch are abandoned. */
export function withFork(record: VolumeSet): VolumeSet {
  const { epoch, base, forks = [] } = record;
  return base === null ? record : { ...record, forks: [...forks, { epoch, base }].slice(-LIMITS.forksMax) };
}

/** Returns the record with `added` among the broken holders, and without its present holder. */
export function withBrokenHolders({ brokenHolders = [], ...record }: VolumeSet, added?: string): VolumeSet {
  const all = new Set(added === undefined ? brokenHolders : [...brokenHolders, added]);
  all.delete(record.holder);
  return all.size === 0 ? record : { ...record, brokenHolders: [...all] };
}

/** Returns the update that is on trial, of the whole service or of a group of its containers. */
export const trialOf = ({ trial, groupTrial }: VolumeSet): Mark | undefined => trial ?? groupTrial;

export const withoutTrial = ({ trial: _trial, groupTrial: _groupTrial, ...record }: VolumeSet): VolumeSet => record;

/** Returns the record without an open update. The version of a kept update no longer counts as the data's. */
export function withoutUpdate({ keptUpdate, ...record }: VolumeSet): VolumeSet {
  return withoutTrial(keptUpdate?.from == null ? record : { ...record, version: keptUpdate.from });
}

/**
 * Returns the record with a new mark. The mark replaces that of an undone attempt, so that failing updates evict no
 * earlier version's mark.
 */
export function withMark(record: VolumeSet, added: Mark): VolumeSet {
  const { marks = [] } = record;
  const earlier = marks.at(-1)?.from === added.from ? marks.slice(0, -1) : marks;
  const all = [...earlier, added];
  const surplus = surplusIndex(all.map(({ snapshot }) => parseSnapshot(snapshot).at));
  return { ...record, marks: all.filter((_, index) => index !== surplus) };
}

/** Returns the requested snapshot that a further one, taken at the time `at`, would displace. */
export function displacedSnapshot({ requestedSnapshots = [] }: VolumeSet, at: number): string | undefined {
  const surplus = surplusIndex([...requestedSnapshots.map((id) => parseSnapshot(id).at), at]);
  return surplus === undefined ? undefined : requestedSnapshots[surplus];
}

export function withRequestedSnapshot(record: VolumeSet, added: string): VolumeSet {
  const displaced = displacedSnapshot(record, parseSnapshot(added).at);
  const earlier = (record.requestedSnapshots ?? []).filter((id) => id !== displaced && id !== added);
  return { ...record, requestedSnapshots: [...earlier, added] };
}

/**
 * Returns which of the snapshots with these times to drop from a list that has grown beyond its limit. Many snapshots in
 * one day lose their middle, and never evict those of earlier days.
 */
function surplusIndex(times: readonly number[]): number | undefined {
  if (times.length <= LIMITS.markedSnapshots) return undefined;
  const followsSoon = (at: number, index: number): boolean => Math.abs(at - (times[index - 1] ?? Infinity)) < DAY / 2;
  const repeated = times.slice(0, -LATEST_MARKS).findIndex(followsSoon);
  return Math.max(0, repeated);
}
