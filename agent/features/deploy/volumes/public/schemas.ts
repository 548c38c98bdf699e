/** The schemas of the volumes API and of the calls between holders and standbys. */
import * as z from 'zod';
import { GAP_CAUSES } from '#agent/platform/workloads/sync-gate/calls.ts';
import { VOLUME_LIMITS as LIMITS } from './limits.ts';
import { loss, mark, serviceName, setAside, snapshotId, volumeKind, volumeName } from './records.ts';

export const isLocal = z.boolean().describe('a new volume is local, unless its service asks for copies');
export const ageMs = z
  .number()
  .min(0)
  .nullable()
  .describe('time since the holder had the same contents; null if unknown');
export const wall = z.number().min(0).max(8e15).optional().describe("the holder's clock");
const snapshots = z.array(snapshotId).max(1_000).readonly();
export const windowMs = z
  .number()
  .min(LIMITS.roundMs)
  .max(LIMITS.windowMsMax)
  .optional()
  .describe('the longest wait of a change for its copy, while the volume keeps changing');

export const volumeView = z.object({
  service: serviceName,
  name: volumeName,
  kind: volumeKind,
  holder: z.string(),
  state: z.enum(['ready', 'moving', 'waiting', 'damaged']),
  detail: z.string().nullable(),
  pinned: z.string().nullable().describe('why the service cannot fail over'),
  waitReason: z.string().optional().describe('why no standby is complete, now or usually, and what would change that'),
  copies: z
    .array(
      z.object({
        node: z.string(),
        isOnline: z.boolean(),
        ageMs,
        snapshotAt: z.number().nullable(),
        isDamaged: z.boolean().optional(),
        isComplete: z.boolean().optional().describe('it has everything that the service has synced'),
        windowMs,
      }),
    )
    .describe('the standbys'),
  windowMs,
  loss: loss.nullable().describe('changes that the last failover lost'),
  earlierLosses: z.array(loss).describe('the same for earlier failovers that were not dismissed, oldest first'),
  setAside: z.array(setAside).optional().describe('the snapshots with the changes that failovers left behind'),
});
export type VolumeView = z.infer<typeof volumeView>;

export const snapshotView = z.object({
  id: snapshotId,
  at: z.number(),
  label: z.enum(['undo', 'unreplicated']).nullable(),
  nodes: z.array(z.string()),
  isRequested: z.boolean().optional().describe('it was taken on request'),
  isAbandoned: z.boolean().optional().describe('the service went on without its changes'),
  changedBytes: z
    .number()
    .optional()
    .describe('of unreplicated changes: the file data that the service went on without'),
  updates: z
    .array(mark.pick({ from: true, to: true }))
    .optional()
    .describe('the changes of version that it precedes'),
});
export type SnapshotView = z.infer<typeof snapshotView>;

export const usage = z.object({
  bytes: z.number().nullable().describe('file data that only snapshots hold; null if it was not measured in time'),
  exclusiveBytes: z.record(z.string(), z.number()).describe('by snapshot, what deleting it alone would free'),
});
export type Usage = z.infer<typeof usage>;
export const usageView = usage.extend({ node: z.string() });

export const moved = z.object({
  service: serviceName,
  from: z.string(),
  to: z.string(),
  lostSince: z.number().nullable().describe('null if nothing is lost'),
  behindMs: z.number().optional().describe('in a dry run, how long before `from` went offline `lostSince` was'),
});
export const restored = z.object({
  service: serviceName,
  snapshot: snapshotId,
  at: z.number(),
  undo: snapshotId.nullable(),
  isAbandoned: z.boolean().optional().describe('the service had gone on without this snapshot, as after a failover'),
});
export const imported = z.object({
  service: serviceName,
  name: volumeName,
  node: z.string(),
  undo: z.string().nullable().describe('the snapshot or folder with the earlier contents'),
});

/** Why no standby is complete, so that the app would wait for its holder. */
const waitCause = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('catching-up') }),
  z.object({ kind: z.enum(['busy', 'busy-card']), isUsual: z.boolean() }),
  z.object({
    kind: z.literal('gap'),
    gap: z.object({
      cause: z.enum(GAP_CAUSES),
      container: z.string().max(100).optional(),
      isBesideFile: z.boolean().optional(),
    }),
  }),
]);
export type WaitCause = z.infer<typeof waitCause>;

export const report = z.object({
  snapshots,
  ageMs,
  windowMs,
  /** The latest epoch that the reporting node knows. */
  epoch: z.int().optional(),
  missesHolder: z.boolean().optional(),
  isDiskFull: z.boolean().optional(),
  damage: z.string().optional(),
  wall: z.number().optional(),
  /** What the holder is doing, such as a move, or null. Only the holder fills this field and the following fields. */
  activity: z.string().nullable(),
  failure: z.string().nullable(),
  standbyAges: z.record(z.string(), ageMs),
  waitCause: waitCause.optional(),
  /** Only on request, because the node looks into the service's containers for it. */
  hasFilesBeside: z.boolean().optional(),
  standbyWindows: z.record(z.string(), windowMs).optional(),
});
export type Report = z.infer<typeof report>;

export const renewalRequest = z.object({
  service: serviceName,
  revision: z.int(),
  epoch: z.int(),
  newest: snapshotId.nullable(),
  ageMs,
  wall,
  isBroken: z.boolean(),
  holdsAllSyncs: z.boolean().optional().describe('no sync has returned that a complete standby lacks'),
  finalSnapshot: snapshotId.optional().describe('it has all changes of a stopped service whose disk has failed'),
  windowMs,
});
export type RenewalRequest = z.infer<typeof renewalRequest>;

export const renewal = z.object({
  isPromised: z.boolean(),
  /** Always true. A holder of the previous release lists no standby as complete without it. */
  heedsList: z.boolean().optional(),
  /** True if the standby knows of a later holder. */
  isSuperseded: z.boolean().optional(),
  ticket: z.object({ port: z.int().min(1).max(65_535), seed: z.string().max(64) }).optional(),
  snapshots: snapshots.nullable(),
  /** The later snapshots, of which the standby has only logged the streams. */
  logged: snapshots.optional(),
  /** The replication window that the standby's disk can afford. */
  windowMs,
  failure: z.string().nullable(),
  wall: z.number().optional(),
});
export type Renewal = z.infer<typeof renewal>;

/** One renewal in a batch. `digest` is a hash of the standby's list of snapshots, as the holder last received it. */
export const batchedRequest = renewalRequest.extend({ digest: z.string().max(64) });
export type BatchedRequest = z.infer<typeof batchedRequest>;
/** One response in a batch of renewals. `omitted` gives the reason why it lists no snapshots. */
export const batchedRenewal = renewal.extend({ omitted: z.enum(['unchanged', 'too long']).optional() });
export type BatchedRenewal = z.infer<typeof batchedRenewal>;

export const takeover = z.object({
  moved: z.array(moved),
  resumed: z.array(serviceName).describe('services on this node that waited for the lost one'),
  skipped: z.array(z.object({ service: serviceName, reason: z.string() })),
});
export type Takeover = z.infer<typeof takeover>;

export const foundVolumes = z.object({
  service: serviceName,
  volumes: z.array(volumeName),
  folder: z.string(),
  skipped: z.string().nullable().describe('why they are not recovered'),
});
export type FoundVolumes = z.infer<typeof foundVolumes>;

export const sizes = z.record(volumeName, z.number().nullable());
/** The name of a volume set: `SERVICE`, or `SERVICE@NODE` for a global service. */
export const setName = serviceName;
export const ofService = z.object({ service: serviceName });
export const ofVolume = ofService.extend({ name: volumeName });
export const volumeSpace = ofVolume.extend({
  bytes: z.number().nullable().describe('null until it is measured'),
  bytesPerDay: z.number().nullable().describe('its growth over up to two weeks; null in the first hour'),
  limitBytes: z.number().nullable(),
  snapshots: z.int().describe("on the holder; all of a service's replicated volumes share them"),
  snapshotBytes: z.number().nullable().describe('an estimate of what they hold beyond the newest'),
});
export type VolumeSpace = z.infer<typeof volumeSpace>;
export const archives = z
  .array(z.object({ name: volumeName, isLocal: isLocal.default(false) }))
  .min(1)
  .max(100);
export const inventory = z.object({
  volumes: z.array(
    ofVolume.extend({
      kind: volumeKind,
      isInUse: z.boolean(),
      lastImport: z.int().optional().describe('changes with each import'),
      formerNames: z.array(z.string()).readonly().optional().describe('of its service, before renamings'),
      holder: z.string().optional().describe('the identity of the node that holds it'),
      isOffline: z.boolean().optional().describe('its holder is not online'),
      mayBeAway: z
        .boolean()
        .optional()
        .describe('its holder is a remote device, or is expected to be offline at times'),
      isOrphaned: z.boolean().optional().describe('its holder has left the mesh'),
    }),
  ),
  removed: z.array(ofVolume),
  setAside: z
    .array(setAside.pick({ snapshot: true, volumes: true }).extend({ service: serviceName }))
    .optional()
    .describe('the snapshots with the changes that failovers left behind'),
  removedSnapshots: z.array(z.object({ service: z.string(), snapshot: z.string() })).optional(),
});
export type Inventory = z.infer<typeof inventory>;

export const settings = z.object({
  disk: z
    .enum(['auto', 'card', 'other'])
    .default('auto')
    .describe(
      'what holds the volumes; a card has a daily write budget, and auto recognizes SD cards, eMMC and USB sticks',
    ),
});

export const fileEntry = z.object({
  path: z.string().describe("from the volume's top"),
  type: z.enum(['file', 'folder', 'link', 'other']),
  bytes: z.number(),
  mode: z.int(),
  modifiedAt: z.number(),
});
export type FileEntry = z.infer<typeof fileEntry>;

/** The first bytes of a file, as a copy has them. */
export const fileStart = z.object({ bytes: z.int().min(0), sha256: z.string().regex(/^[\da-f]{64}$/) });
export type FileStart = z.infer<typeof fileStart>;
