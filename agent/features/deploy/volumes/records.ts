/** What the replicated store holds about the volumes of one service (docs/internals/volumes.md). */
import * as z from 'zod';
import { undoPoint } from '#agent/platform/definitions/undo-points.ts';
import { DAY } from '#core/time/time.ts';
import { VOLUME_LIMITS as LIMITS } from './limits.ts';
import { parseSnapshot, SNAPSHOT_ID } from './snapshots.ts';

/** These marks stay, however close they are to the one before. */
const LATEST_MARKS = 3;

/** Only an approved key lets a node delete data. */
export const KEYS = {
  /** Followed by `SERVICE`. */
  sets: 'trusted/sets/',
  /** Followed by the `id` of the volumes. */
  removed: 'approved/removed/',
  /** Followed by `SERVICE.ID`. */
  retention: 'approved/retention/',
  /** Followed by `SERVICE.ID/SNAPSHOT`. */
  removedSnapshots: 'approved/removed-snapshots/',
  /** Followed by `SERVICE.ID/VOLUME`. The value is the epoch in which the holder deletes the folder. */
  removedVolumes: 'approved/removed-volumes/',
  /** Followed by `SERVICE.ID/SNAPSHOT`. The snapshots between the value's and that one are deleted. */
  removedRanges: 'approved/removed-ranges/',
  /** Followed by `SERVICE.ID/VOLUME`. */
  limits: 'approved/limits/',
} as const;

/** These three become parts of paths. */
export const serviceName = z
  .string()
  .regex(/^[a-z0-9][a-z0-9-]{0,39}(?:@[\w-]{1,100})?$/, { error: 'expected the name of a service' });
export const volumeName = z.string().regex(/^[a-zA-Z0-9][\w.-]{0,63}$/, { error: 'expected the name of a volume' });
export const snapshotId = z
  .string()
  .max(60)
  .regex(SNAPSHOT_ID, { error: 'expected a snapshot as `robonet volume snapshots` lists it' });

export const removedRange = z.object({ after: snapshotId.nullable() });
/** In bytes; 0 for none. */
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

const periods = z.int().min(0).max(LIMITS.retainedSnapshotsMax);
export const retention = z.object({ tenMinutely: periods, hourly: periods, daily: periods, weekly: periods });

/** The data as the version `from` of the service left it, before `to` first started. */
export const mark = z.object({ snapshot: snapshotId, from: z.string().nullable(), to: z.string() });
export type Mark = z.infer<typeof mark>;

/** `replacedBy` has imported or restored data afterwards. */
const dataPoint = undoPoint.extend({ snapshot: snapshotId.nullable(), replacedBy: z.string().optional() });
const holderPoint = undoPoint.extend({ holder: z.string() });

/** `epoch` begins with what its holder has staged under `id`. The snapshot `undo` has the earlier contents. */
const pendingImport = z.object({ id: z.int(), epoch: z.int(), undo: snapshotId.nullable() });
export type PendingImport = z.infer<typeof pendingImport>;

export const volumeSet = z.object({
  id: z.string().regex(/^[0-9a-f]{12}$/),
  /** Grows with each new holder, restore and import. */
  epoch: z.int().min(1),
  holder: z.string(),
  /** The snapshot from which this epoch starts. */
  base: snapshotId.nullable(),
  /** Only the holder adds to them, and only they may take over. */
  standbys: z.array(z.string()).readonly(),
  /** How long an earlier holder may still write, from when the new one learns of this record. The holder then sets it to 0. */
  waitMs: z.int().min(0),
  /** No standby may take over unless the owner declares the holder off, so the holder needs no lease. But see `devices`. */
  isPinned: z.boolean(),
  /**
   * The service's devices that exist only once. If the record is pinned, they renew the holder's lease, and a standby
   * may take over once another node has them. Agents up to release 0.5 see only the pin.
   */
  devices: z.array(z.string()).readonly().optional(),
  /** The service's device names that two nodes have had at the same time. */
  sharedDevices: z.array(z.string()).readonly().optional(),
  /** Former holders that have not learned of their replacement, and would write again if one of `devices` returned. */
  unawareHolders: z.array(z.string()).readonly().optional(),
  /** The holder's agent has stopped in order, and has the longer lease. */
  isPaused: z.boolean(),
  /** A standby does not respond, so reads with a quorum renew the lease in place of promises. */
  isDegraded: z.boolean(),
  /** The volumes that exist. One that is listed here is never created again. */
  volumes: z.record(volumeName, volumeKind),
  /** What the service last asked for, which still holds after it is stopped. An empty `on` allows all nodes. */
  policy: z
    .object({ on: z.array(z.string()).readonly(), copies: z.int().min(1), isManual: z.boolean().optional() })
    .optional(),
  /** Of the last takeover and of those before it, until they are dismissed. */
  loss: loss.nullable(),
  earlierLosses: z.array(loss).readonly().optional(),
  /** Oldest first. */
  forks: z
    .array(z.object({ epoch: z.int(), base: snapshotId }))
    .readonly()
    .optional(),
  /** The version of the service that clients last reached. */
  version: z.string().optional(),
  /** Oldest first. Thinning keeps their snapshots. */
  marks: z.array(mark).readonly().optional(),
  /** For `sentinel undo`, oldest first. Thinning keeps their snapshots. */
  dataPoints: z.array(dataPoint).readonly().optional(),
  holderPoints: z.array(holderPoint).readonly().optional(),
  /** While it is set, no client has reached the service since its snapshot, and `epoch` replicates nothing newer. */
  trial: mark.extend({ epoch: z.int() }).optional(),
  /** Until the holder has moved the imported volumes into place. */
  pendingImport: pendingImport.optional(),
  /** The id of the last import, by which a restore that resumes knows that it has switched. */
  lastImport: z.int().optional(),
});
export type VolumeSet = Readonly<z.infer<typeof volumeSet>>;

export const removal = z.object({ service: serviceName, holder: z.string(), volumes: z.array(volumeName) });

/** The first start or import has not succeeded yet, so another node may replace the record. */
export const isEmpty = ({ volumes }: VolumeSet): boolean => Object.keys(volumes).length === 0;

export function volumesOfKind({ volumes }: VolumeSet, kind: VolumeKind): readonly string[] {
  return Object.keys(volumes).filter((name) => volumes[name] === kind);
}

/** The snapshots that thinning must keep. Undo points that ended before `cutoff` have expired. */
export function keptSnapshots({ marks = [], dataPoints = [] }: VolumeSet, cutoff: number): readonly string[] {
  return [...marks, ...dataPoints.filter(({ until }) => until >= cutoff)].flatMap(({ snapshot }) => snapshot ?? []);
}

/** Records that the changes between the base and this epoch are abandoned. */
export function withFork(record: VolumeSet): VolumeSet {
  const { epoch, base, forks = [] } = record;
  return base === null ? record : { ...record, forks: [...forks, { epoch, base }].slice(-LIMITS.forksMax) };
}

export const withoutTrial = ({ trial: _trial, ...record }: VolumeSet): VolumeSet => record;

/** It replaces the mark of an undone attempt, so that failing updates push out no earlier version's. */
export function withMark(record: VolumeSet, added: Mark): VolumeSet {
  const { marks = [] } = record;
  const earlier = marks.at(-1)?.from === added.from ? marks.slice(0, -1) : marks;
  return { ...record, marks: thinned([...earlier, added]) };
}

/** Many updates in one day lose their middle, and never the marks of earlier days. */
function thinned(marks: readonly Mark[]): Mark[] {
  if (marks.length <= LIMITS.markedSnapshots) return [...marks];
  const times = marks.map(({ snapshot }) => parseSnapshot(snapshot).at);
  const followsSoon = (at: number, index: number): boolean => Math.abs(at - (times[index - 1] ?? Infinity)) < DAY / 2;
  const repeated = times.slice(0, -LATEST_MARKS).findIndex(followsSoon);
  return thinned(marks.toSpliced(Math.max(0, repeated), 1));
}
