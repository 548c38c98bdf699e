/** What the replicated store holds about the volumes of one service (docs/internals/volumes.md). */
import * as z from 'zod';
import { SNAPSHOT_ID } from './snapshots.ts';

/** Followed by the service's name, and by the `id` of removed volumes. Only the second lets a node delete its copy. */
export const KEYS = { sets: 'trusted/sets/', removed: 'approved/removed/' } as const;

/** These three become parts of paths. */
export const serviceName = z.string().regex(/^[a-z0-9][a-z0-9-]{0,39}$/, { error: 'expected the name of a service' });
export const volumeName = z.string().regex(/^[a-zA-Z0-9][\w.-]{0,63}$/, { error: 'expected the name of a volume' });
export const snapshotId = z
  .string()
  .max(60)
  .regex(SNAPSHOT_ID, { error: 'expected a snapshot as `robonet volume snapshots` lists it' });

export const volumeKind = z.enum(['replicated', 'local']);
export type VolumeKind = z.infer<typeof volumeKind>;

/** The changes on `node` after the time `since` by its own clock, which a takeover has lost. */
export const loss = z.object({ node: z.string(), since: z.number(), maxMs: z.number() });
export type Loss = z.infer<typeof loss>;

export const volumeSet = z.object({
  id: z.string().regex(/^[0-9a-f]{12}$/),
  /** Grows with each new holder and each restore. */
  epoch: z.int().min(1),
  holder: z.string(),
  /** The snapshot from which this epoch starts. */
  base: snapshotId.nullable(),
  /** Only the holder adds to them, and only they may take over. */
  standbys: z.array(z.string()).readonly(),
  /** How long an earlier holder may still write, from when the new one learns of this record. The holder then sets it to 0. */
  waitMs: z.int().min(0),
  /** No standby may take over unless the owner declares the holder off, so the holder needs no lease. */
  isPinned: z.boolean(),
  /** The holder's agent has stopped in order, and has the longer lease. */
  isPaused: z.boolean(),
  /** A standby does not respond, so reads with a quorum renew the lease in place of promises. */
  isDegraded: z.boolean(),
  /** The volumes that exist. One that is listed here is never created again. */
  volumes: z.record(volumeName, volumeKind),
  /** What the service last asked for, which still holds after it is stopped. An empty `on` allows all nodes. */
  policy: z.object({ on: z.array(z.string()).readonly(), copies: z.int().min(1) }).optional(),
  /** Of the last takeover and of those before it, until they are dismissed. */
  loss: loss.nullable(),
  earlierLosses: z.array(loss).readonly().optional(),
});
export type VolumeSet = Readonly<z.infer<typeof volumeSet>>;

export const removal = z.object({ service: serviceName, holder: z.string(), volumes: z.array(volumeName) });

/** The first start or import has not succeeded yet, so another node may replace the record. */
export const isEmpty = ({ volumes }: VolumeSet): boolean => Object.keys(volumes).length === 0;

export function volumesOfKind({ volumes }: VolumeSet, kind: VolumeKind): readonly string[] {
  return Object.keys(volumes).filter((name) => volumes[name] === kind);
}
