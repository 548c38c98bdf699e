/** What the volumes feature offers to clients and other features. */
import * as z from 'zod';
import type { Contract } from '#agent/platform/contract/contract.ts';
import { acceptLosses, approvalReason, nodeReference } from '#agent/platform/contract/inputs.ts';
import { errors } from './public/errors.ts';
import { VOLUME_LIMITS as LIMITS } from './public/limits.ts';
import { retention, serviceName, setAside, snapshotId, volumeName, volumeSet } from './public/records.ts';
import {
  isLocal,
  ageMs,
  wall,
  windowMs,
  volumeView,
  snapshotView,
  usage,
  usageView,
  moved,
  restored,
  imported,
  report,
  renewalRequest,
  renewal,
  batchedRequest,
  batchedRenewal,
  takeover,
  fileEntry,
  fileStart,
  foundVolumes,
  sizes,
  ofService,
  ofVolume,
  volumeSpace,
  archives,
  inventory,
  settings,
} from './public/schemas.ts';
import type { Volumes } from './public/interfaces.ts';

const reference = z.string().min(1).max(110).describe('SERVICE/VOLUME, or either name if that is unambiguous');
const dryRun = z.boolean().default(false);
const entryPath = z
  .string()
  .max(4_096)
  .refine((path) => !path.includes('\0') && path.split('/').every((part) => !['', '.', '..'].includes(part)), {
    error: 'expected a path inside the volume, such as config/settings.json',
  });
const listing = {
  path: entryPath.optional().describe('default: the top'),
  depth: z.int().min(0).max(1_000).default(1).describe('levels of folders below `path`'),
  snapshot: snapshotId.optional(),
};
const reading = {
  path: entryPath,
  after: fileStart.optional().describe('leave out this start; fails if the file has another'),
};
const readingSeveral = {
  folder: entryPath.optional().describe('default: the top'),
  names: z
    .array(entryPath.refine((name) => !name.includes('/'), { error: 'expected a name without a slash' }))
    .min(1)
    .max(LIMITS.filesReadAtOnceMax),
};
const deletion = { path: entryPath, sha256: fileStart.shape.sha256.describe('of the copy') };
const measuringMs = z.int().min(100).max(LIMITS.usageMsMax).default(LIMITS.usageMs);
const pending = z.string().nullable().describe('the request that awaits approval');
const progress = z.object({ text: z.string() });

export const contract = {
  settings,
  api: {
    'volumes.list': {
      summary: 'Volumes with their holders and the age of each copy. Needs no quorum.',
      role: 'viewer',
      risk: 'read',
      touches: 'unprotected',
      input: z.strictObject({ volume: reference.optional() }),
      output: z.array(volumeView),
    },
    'volumes.snapshots': {
      summary: "The snapshots of a service's volumes on the reachable nodes, oldest first.",
      role: 'viewer',
      risk: 'read',
      touches: 'unprotected',
      input: z.strictObject({ volume: reference }),
      output: z.array(snapshotView),
    },
    'volumes.usage': {
      summary: "The space that the snapshots of a service's volumes hold on each reachable node.",
      role: 'viewer',
      risk: 'read',
      touches: 'unprotected',
      input: z.strictObject({ volume: reference, timeoutMs: measuringMs }),
      output: z.array(usageView),
    },
    'volumes.retention': {
      summary: "How many periods of each length keep a snapshot of a service's volumes.",
      role: 'viewer',
      risk: 'read',
      touches: 'unprotected',
      input: z.strictObject({ volume: reference }),
      output: ofService.extend({ retention }),
    },
    'volumes.set-retention': {
      summary: 'Change the given counts of the retention.',
      role: 'admin',
      risk: 'high',
      touches: 'unprotected',
      safeguard: 'approval',
      timeline: 'set the retention of {volume}',
      input: z.strictObject({
        volume: reference,
        ...retention.partial().shape,
        reason: approvalReason.optional(),
        dryRun,
      }),
      output: ofService.extend({ retention, request: pending }),
    },
    'volumes.remove-snapshot': {
      summary: "Delete one snapshot of a service's volumes on all nodes.",
      role: 'admin',
      risk: 'high',
      touches: 'unprotected',
      safeguard: 'approval',
      timeline: 'delete the snapshot {snapshot} of {volume}',
      input: z.strictObject({ volume: reference, snapshot: snapshotId, reason: approvalReason.optional(), dryRun }),
      output: ofService.extend({ description: z.string(), request: pending }),
    },
    'volumes.sizes': {
      summary: "The disk space of a service's volumes in bytes, as last measured; a call renews it.",
      role: 'viewer',
      risk: 'read',
      touches: 'unprotected',
      input: z.strictObject({ volume: reference }),
      output: sizes,
    },
    'volumes.space': {
      summary: 'The size, growth, limit and snapshots of the volumes whose holders respond.',
      role: 'viewer',
      risk: 'read',
      touches: 'unprotected',
      input: z.strictObject({ volume: reference.optional() }),
      output: z.array(volumeSpace),
    },
    'volumes.set-limit': {
      summary: 'Set the size beyond which a growing volume stops its service; null removes the limit.',
      role: 'admin',
      risk: 'high',
      touches: 'unprotected',
      safeguard: 'approval',
      timeline: 'set the limit of {volume}',
      input: z.strictObject({
        volume: reference,
        bytes: z
          .int()
          .min(2 ** 20, { error: 'expected at least 1M' })
          .nullable(),
        reason: approvalReason.optional(),
        dryRun,
      }),
      output: ofService.extend({ description: z.string(), request: pending }),
    },
    // This method needs an admin for every service, because a local volume has no snapshot for an undo.
    'volumes.delete-file': {
      summary: 'Delete one file of a volume, also while its service is stopped. Earlier snapshots keep it.',
      role: 'admin',
      risk: 'write',
      touches: { admin: 'delete a file of a volume' },
      safeguard: 'approval',
      timeline: 'delete {path} from the volume {volume}',
      input: z.strictObject({ volume: reference, path: entryPath, dryRun }),
      output: ofService.extend({ snapshot: snapshotId.nullable().describe('the first without the file') }),
    },
    'volumes.prune': {
      summary: "Delete the snapshots that hold most of a service's deleted data, on all nodes.",
      role: 'admin',
      risk: 'high',
      touches: 'unprotected',
      safeguard: 'approval',
      timeline: 'prune the snapshots of {volume}',
      input: z.strictObject({
        volume: reference,
        before: snapshotId.optional().describe('only for what was deleted just before this snapshot'),
        reason: approvalReason.optional(),
        dryRun,
      }),
      output: ofService.extend({ bytes: z.number(), description: z.string().nullable(), request: pending }),
    },
    'volumes.move': {
      summary:
        'Move a service with its volumes. With `acceptLoss`, use the copy on that node if the holder cannot hand over.',
      role: 'admin',
      risk: 'write',
      touches: 'computed',
      loses: {
        what: 'the changes that the copy lacks',
        acceptedBy: 'acceptLoss',
        error: { ...errors.volumeChangeRefused, next: 'Bring the holder back, or add --accept-loss.' },
      },
      safeguard: 'undo',
      timeline: 'move the volume {volume} to {to}',
      input: z.strictObject({
        volume: reference,
        to: nodeReference,
        acceptLoss: z.boolean().default(false),
        acceptLosses,
        dryRun,
      }),
      output: moved.extend({ warnings: z.array(z.string()).readonly().optional().describe('of a dry run') }),
    },
    'volumes.take-over-from': {
      summary:
        'Declare that a node is switched off, and continue its services from the newest copies. A dry run needs no quorum.',
      role: 'admin',
      risk: 'write',
      touches: 'computed',
      loses: { what: 'the changes that the copies lack', acceptedBy: 'call' },
      safeguard: 'approval',
      timeline: 'take over the volumes of {node}',
      input: z.strictObject({ node: nodeReference, dryRun }),
      output: takeover,
    },
    'volumes.recover': {
      summary:
        "Copy volumes from an earlier installation's folder on a node's disks: those that the mesh lacks, or one service's.",
      role: 'admin',
      risk: 'write',
      touches: { admin: 'recover volumes' },
      safeguard: 'approval',
      timeline: 'recover the volumes of an earlier installation',
      input: z.strictObject({ on: nodeReference.optional(), service: serviceName.optional(), dryRun }),
      output: z.array(foundVolumes),
    },
    'volumes.restore': {
      summary:
        "Return a service's volumes to a snapshot, or to the last one before a time. The present contents become a snapshot.",
      role: 'admin',
      risk: 'write',
      touches: 'computed',
      safeguard: 'undo',
      timeline: 'restore the volume {volume}',
      input: z.strictObject({ volume: reference, at: z.number().optional(), snapshot: snapshotId.optional(), dryRun }),
      output: restored,
    },
    'volumes.import': {
      summary:
        'Create a volume from the tar archive in the body, or replace its contents. The earlier contents are kept.',
      role: 'admin',
      risk: 'write',
      touches: 'computed',
      safeguard: 'undo',
      timeline: 'import the volume {volume}',
      upload: true,
      input: z.strictObject({
        volume: reference,
        on: nodeReference.optional(),
        isLocal: isLocal.default(false),
        dryRun,
      }),
      output: imported,
    },
    'volumes.import-all': {
      summary:
        "Replace all of a service's volumes at once, on another node if their holder is gone. The body has a tar archive for each, in pieces that follow their 32-bit big-endian length; length 0 ends an archive.",
      role: 'admin',
      risk: 'write',
      touches: 'computed',
      safeguard: 'undo',
      timeline: 'import the volumes of {service}',
      upload: true,
      input: z.strictObject({
        service: serviceName,
        volumes: archives,
        on: nodeReference.optional().describe('the preferred node, if no online node holds them'),
        keepsOthers: z.boolean().optional().describe('lets an online holder keep the volumes that have no archive'),
        dryRun,
      }),
      output: ofService.extend({
        node: z.string(),
        isLost: z.boolean().describe('their holder was gone, or had lost them'),
        undo: z.array(imported.shape.undo),
      }),
    },
    'volumes.fingerprint': {
      summary: "A value that changes with any file in a service's local volumes.",
      role: 'admin',
      risk: 'read',
      touches: 'computed',
      input: z.strictObject({ volume: reference }),
      output: z.string(),
    },
    'volumes.export': {
      summary: 'A volume, or one file or folder of it, as a tar archive.',
      timeline: 'export the volume {volume}',
      role: 'admin',
      risk: 'read',
      touches: 'computed',
      input: z.strictObject({
        volume: reference,
        snapshot: snapshotId.optional(),
        at: z.number().optional(),
        path: entryPath.optional(),
        dryRun,
      }),
      output: z.custom<Uint8Array>(),
      streams: 'bytes',
    },
    'volumes.files': {
      summary: 'A file or folder of a volume, and what is below it. Works also while its service is stopped.',
      role: 'admin',
      risk: 'read',
      touches: 'computed',
      input: z.strictObject({ volume: reference, ...listing, at: z.number().optional() }),
      output: fileEntry,
      streams: 'items',
    },
    'volumes.read-file': {
      summary: 'The present content of one file of a volume.',
      timeline: 'copy files from a volume',
      isFrequent: true,
      role: 'admin',
      risk: 'read',
      touches: 'computed',
      input: z.strictObject({ volume: reference, ...reading }),
      output: z.custom<Uint8Array>(),
      streams: 'bytes',
    },
    'volumes.read-files': {
      summary:
        'Several files of one folder of a volume, as a tar archive. Fails if one is missing or changes meanwhile.',
      timeline: 'copy files from a volume',
      isFrequent: true,
      role: 'admin',
      risk: 'read',
      touches: 'computed',
      input: z.strictObject({ volume: reference, ...readingSeveral }),
      output: z.custom<Uint8Array>(),
      streams: 'bytes',
    },
    'volumes.delete-copied': {
      summary: 'Delete a file of a volume, unless it differs from its copy or a program has it open.',
      role: 'admin',
      risk: 'write',
      touches: { admin: 'delete a file of a volume' },
      safeguard: 'approval',
      timeline: 'delete copied files from a volume',
      isFrequent: true,
      input: z.strictObject({ volume: reference, ...deletion }),
      output: z.null(),
    },
    'volumes.inventory': {
      summary: 'The volumes that exist and those that were removed. Without a quorum, as far as this node knows.',
      role: 'viewer',
      risk: 'read',
      touches: 'unprotected',
      input: z.strictObject({}),
      output: inventory,
    },
    'volumes.checkpoint': {
      summary:
        "A snapshot of a service's replicated volumes as they are now. It is kept for a minute, and as long as it is exported.",
      role: 'admin',
      risk: 'read',
      touches: 'computed',
      input: z.strictObject({ volume: reference }),
      output: snapshotId,
    },
    'volumes.remove': {
      summary: 'Delete the volumes of a stopped service with all copies and snapshots, or one unused volume.',
      role: 'admin',
      risk: 'high',
      touches: 'unprotected',
      safeguard: 'approval',
      timeline: 'delete the volume {volume}',
      input: z.strictObject({ volume: reference, reason: approvalReason.optional(), dryRun }),
      output: z.object({
        service: serviceName,
        volumes: z.array(volumeName),
        description: z.string().optional(),
        request: pending,
      }),
    },
    'volumes.dismiss': {
      summary: 'Stop reporting the changes that failovers lost. Deletes nothing.',
      role: 'admin',
      risk: 'write',
      touches: 'computed',
      safeguard: 'undo',
      timeline: 'dismiss the lost changes of {volume}',
      input: z.strictObject({
        volume: reference,
        more: z.array(reference).max(100).optional().describe('further volumes'),
        dryRun,
      }),
      output: ofService,
    },
  },
  rpc: {
    'volumes.window-here': {
      summary: "The window that this node's disk can afford for a further volume.",
      access: 'read',
      touches: 'unprotected',
      input: z.object({}),
      output: z.object({ windowMs }),
    },
    'volumes.sizes-here': {
      summary: 'The disk space of volumes that this node holds.',
      access: 'read',
      touches: 'unprotected',
      input: ofService,
      output: sizes,
    },
    'volumes.space-here': {
      summary: 'The size, growth, limit and snapshots of volumes that this node holds.',
      access: 'read',
      touches: 'unprotected',
      input: ofService,
      output: z.array(volumeSpace),
    },
    'volumes.prunable': {
      summary: 'The range of snapshots that holds the most space on this node, if any does.',
      access: 'read',
      touches: 'unprotected',
      input: ofService.extend({ before: snapshotId.optional() }),
      output: z.array(z.object({ after: snapshotId.nullable(), before: snapshotId, bytes: z.number() })).max(1),
    },
    'volumes.delete-copied-here': {
      summary: 'Delete a file of a volume that this node holds, if it equals its copy.',
      access: 'work',
      touches: { admin: 'delete a file of a volume' },
      input: ofVolume.extend(deletion),
      output: z.null(),
    },
    'volumes.delete-here': {
      summary: 'Delete a file of a volume that this node holds. Returns the first snapshot without it.',
      access: 'work',
      touches: { admin: 'delete a file of a volume' },
      input: ofVolume.extend({ path: entryPath, dryRun }),
      output: snapshotId.nullable(),
    },
    'volumes.report': {
      summary: "This node's copy of a service's volumes.",
      access: 'read',
      forRemote: true,
      touches: 'unprotected',
      input: ofService,
      output: report,
    },
    'volumes.measure': {
      summary: "The space that this node's snapshots of a service hold.",
      access: 'read',
      touches: 'unprotected',
      input: ofService.extend({ timeoutMs: measuringMs }),
      output: usage,
    },
    'volumes.renew': {
      summary:
        "The holder asks a standby to promise that it has not taken over, and tells it the newest snapshot's age.",
      access: 'member',
      forRemote: true,
      touches: 'unprotected',
      input: renewalRequest,
      output: renewal,
    },
    'volumes.renew-all': {
      summary: 'Renew the leases of several services. The response has null for one that the standby does not know.',
      access: 'member',
      forRemote: true,
      touches: 'unprotected',
      input: z.object({ renewals: z.array(batchedRequest).max(LIMITS.renewalsPerCall) }),
      output: z.array(batchedRenewal.nullable()),
    },
    'volumes.seal': {
      summary: 'Have the former holder kill the service and take a last snapshot. Only its successor may ask.',
      access: 'member',
      touches: 'unprotected',
      input: ofService.extend({ epoch: z.int() }),
      output: snapshotId,
    },
    'volumes.set-aside': {
      summary: "Have the holder fetch and list the caller's snapshot of unreplicated changes.",
      access: 'member',
      forRemote: true,
      touches: 'unprotected',
      input: ofService.extend(setAside.omit({ node: true }).shape),
      output: z.null(),
    },
    'volumes.swap': {
      summary:
        "Check and write a service's record for a member that may not write it. Returns the new revision, or null if the record has changed.",
      access: 'member',
      forRemote: true,
      touches: 'unprotected',
      input: ofService.extend({ revision: z.int(), value: volumeSet }),
      output: z.int().nullable(),
    },
    'volumes.snapshot': {
      summary: 'Take a snapshot of the volumes that this node holds.',
      access: 'work',
      touches: 'unprotected',
      input: ofService,
      output: snapshotId,
    },
    'volumes.fingerprint-here': {
      summary: 'The fingerprint of local volumes that this node holds.',
      access: 'work',
      touches: 'computed',
      risk: 'read',
      input: ofService,
      output: z.string(),
    },
    'volumes.verify-here': {
      summary: "For the holder: read this node's copy, and tell whether it is intact.",
      access: 'member',
      forRemote: true,
      touches: 'unprotected',
      input: ofService,
      output: z.boolean(),
    },
    'volumes.has-lost': {
      summary: 'Whether this node is the holder of a volume that is not on its disk.',
      access: 'read',
      touches: 'unprotected',
      input: ofService,
      output: z.boolean(),
    },
    'volumes.edit-undo-points': {
      summary: "Have the holder keep the state before the caller's change, or end such undo points.",
      access: 'work',
      touches: 'unprotected',
      input: ofService.extend({
        edit: z.discriminatedUnion('kind', [
          z.object({ kind: z.literal('data') }),
          z.object({ kind: z.literal('holder') }),
          z.object({ kind: z.literal('supersede'), by: z.string().max(100), except: z.string().nullable() }),
          z.object({
            kind: z.literal('forget'),
            list: z.enum(['dataPoints', 'holderPoints']),
            node: z.string(),
            since: z.number(),
          }),
        ]),
      }),
      output: z.null(),
    },
    'volumes.take-over': {
      summary: 'Become the holder with the copy on this node.',
      access: 'work',
      touches: 'computed',
      input: ofService.extend({ epoch: z.int(), isHolderOff: z.boolean().optional() }),
      output: z.number(),
    },
  },
  streams: {
    'volumes.receive': {
      summary: 'Store a btrfs stream from the holder as a snapshot, or log it after its parent.',
      access: 'member',
      forRemote: true,
      touches: 'unprotected',
      input: ofService.extend({ epoch: z.int(), snapshot: snapshotId, logAfter: snapshotId.optional(), ageMs, wall }),
      upload: 'bytes',
      output: progress,
    },
    'volumes.send': {
      summary: 'A snapshot on this node as a btrfs stream. The holder may ask, and a standby for unreplicated changes.',
      access: 'member',
      touches: 'unprotected',
      input: ofService.extend({ snapshot: snapshotId, parent: snapshotId.optional() }),
      output: 'bytes',
    },
    'volumes.send-file': {
      summary: 'For the holder: one file of a snapshot as a tar archive.',
      access: 'member',
      touches: 'unprotected',
      input: ofVolume.extend({ snapshot: snapshotId, path: entryPath }),
      output: 'bytes',
    },
    'volumes.hand-over': {
      summary: 'Move the volumes that this node holds.',
      access: 'work',
      touches: { app: 'service', action: 'move its volumes' },
      activity: 'services',
      input: ofService.extend({ to: z.string() }),
      output: progress,
    },
    'volumes.roll-back': {
      summary: 'Restore a snapshot on the holder. Yields the snapshot that undoes it, if any.',
      access: 'work',
      touches: { app: 'service', action: 'replace its volumes' },
      forManagers: true,
      activity: 'services',
      input: ofService.extend({ snapshot: snapshotId }),
      output: snapshotId,
    },
    'volumes.unpack': {
      summary: 'Fill a volume on its holder from a tar archive. Yields where the earlier contents are.',
      access: 'work',
      touches: 'computed',
      input: ofVolume.extend({ isLocal }),
      upload: 'bytes',
      output: z.object({ undo: z.string().nullable() }),
    },
    'volumes.unpack-all': {
      summary: 'Fill several volumes at once. Yields where their earlier contents are.',
      access: 'work',
      touches: 'computed',
      input: ofService.extend({ volumes: archives, takesOver: z.boolean() }),
      upload: 'bytes',
      output: z.array(imported.shape.undo),
    },
    'volumes.recover-here': {
      summary: "Copy volumes from an earlier installation's folder on this node.",
      access: 'work',
      touches: { admin: 'recover volumes' },
      activity: 'files',
      input: z.object({ service: serviceName.optional(), dryRun }),
      output: foundVolumes,
    },
    'volumes.files-here': {
      summary: 'The files of a volume that this node holds.',
      access: 'work',
      touches: 'computed',
      risk: 'read',
      input: ofVolume.extend(listing),
      output: fileEntry,
    },
    'volumes.read-here': {
      summary: 'One file of a volume that this node holds.',
      access: 'work',
      touches: 'computed',
      risk: 'read',
      input: ofVolume.extend(reading),
      output: 'bytes',
    },
    'volumes.read-files-here': {
      summary: 'Several files of a volume that this node holds, as a tar archive.',
      access: 'work',
      touches: 'computed',
      risk: 'read',
      input: ofVolume.extend(readingSeveral),
      output: 'bytes',
    },
    'volumes.pack': {
      summary: 'A volume on this node as a tar archive.',
      access: 'work',
      touches: 'computed',
      risk: 'read',
      input: ofVolume.extend({
        snapshot: snapshotId.optional(),
        path: entryPath.optional(),
        isScheduledBackup: z.boolean().optional(),
      }),
      output: 'bytes',
    },
  },
  errors,
  events: {
    VOLUME_MOVED: "a service's volumes have a new holder, or were restored, imported or removed",
    VOLUME_CHANGES_LOST: 'a standby took over, and lacks the last changes of the former holder',
    VOLUME_DEVICE_APPEARED:
      "another node has a device with the name of a service's, while the service's node cannot be reached",
    VOLUME_CHANGES_KEPT: 'a former holder has kept its unreplicated changes as a snapshot',
    VOLUME_LEASE_ENDED:
      'a service was paused, because its node was cut off or too slow to renew the lease of its volumes',
    VOLUME_WAITING: 'the holder of a volume is unreachable, and no standby may take over by itself',
    VOLUME_UNAVAILABLE: 'the disk of the holder is missing or has failed, or has lost data of a volume',
    VOLUME_INCOMPLETE: 'an app has made a btrfs subvolume in its volume, which snapshots and standbys lack',
    VOLUME_DAMAGED: "files in a node's copy of a volume fail their checksums",
    VOLUME_LAGGING: "a standby's copy of a volume is out of date",
    VOLUME_UNPROTECTED: 'a volume has no standby, although it has not opted out of copies',
    VOLUME_FOUND: 'a disk has volumes of an earlier installation',
    VOLUME_POOL_OUTDATED: "the sector size of a node's file system for volumes keeps it from receiving some snapshots",
    VOLUME_NEAR_LIMIT: 'a volume has reached nine tenths of its limit',
    VOLUME_DISK_LOW: 'the disk that holds volumes is nearly full',
  },
} as const satisfies Contract;

declare module '#agent/platform/contract/contract.ts' {
  interface Contracts {
    volumes: typeof contract;
  }
  interface Provided {
    volumes: Volumes;
  }
}
