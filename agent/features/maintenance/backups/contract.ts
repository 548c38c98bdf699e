import * as z from 'zod';
import { requestId } from '#agent/platform/documents/outputs.ts';
import type { Contract } from '#agent/platform/contract/contract.ts';
import { dependantsMethod } from '#agent/platform/authority/dependants.ts';
import { nodeReference } from '#agent/platform/contract/inputs.ts';
import { errors } from './storage/errors.ts';
import { setName } from '#agent/features/deploy/volumes/public/schemas.ts';
import { bucket } from './model/generations.ts';
import { periods } from './model/history.ts';
import { key as publicKey } from '#agent/lib/secrets/schemas.ts';
import { exported, lineage, optionalParts, savedBlob } from './state/manifest.ts';
import { backupJob, excludes, job } from './restic/job.ts';
import { setUpOrder, setUpRequest } from './public/set-up-kind.ts';
import { restoreContract } from './restore-contract.ts';
import {
  VERSIONS_PER_CALL,
  appBackup,
  asArchive,
  count,
  destination,
  datedBackup,
  fileListing,
  fileRequest,
  lastRestore,
  outcome,
  path,
  place,
  scheduleSettings,
  selection,
  time,
  unrecordedRun,
} from './model/schemas.ts';
import { observation, watched, watchRequest } from './live/schemas.ts';
import { contents, include } from './model/contents.ts';

const dryRun = z.boolean().default(false);
const withDrill = z.boolean().default(false).describe('then start each app from the backup');
const blobReference = z.object({ kind: z.string().max(100), id: savedBlob.shape.id });
const backupFile = z.object({
  path,
  folder: z.string().max(100).describe('inside the backup: empty, or ending with a slash'),
  name: z.string().max(100).optional(),
  range: z.object({ offset: count, length: count }).optional(),
});
const running = z.object({
  isRunning: z.boolean(),
  operation: z.object({ id: z.string(), node: z.string() }).optional().describe('of that run, for `operations.follow`'),
  unrecorded: unrecordedRun.optional().describe('the last run, if the mesh has not recorded it for lack of a quorum'),
});
const requested = z.strictObject({ request: requestId });

export const contract = {
  errors,
  events: {
    BACKUP_FAILED:
      'The last run of a backup failed, or could not copy everything. Its earlier generations can still be restored.',
    BACKUP_DAMAGED: 'A run or a restore has found that files of a backup are damaged or missing.',
    BACKUP_DATA_LOST:
      'A volume, a host path or the file store has lost most of its data since the run before. The backup keeps the generation that has it.',
    BACKUP_DISK_FILLING: 'The disk of a scheduled backup has less than a tenth free, or will be full within 60 days.',
    BACKUP_SHORT_HISTORY: 'A schedule from an earlier version keeps no weekly or monthly generations.',
    BACKUP_MISSING: 'Data is in no scheduled backup, and in none that was made by hand in the last 35 days.',
    BACKUP_INCOMPLETE:
      "A backup lacks a host path or images that wait for the owner's decision, has copied files while they changed, or has no secrets that the current recovery key opens.",
    BACKUP_WITHOUT_RESTIC: 'A node cannot run restic, so a backup reads all of its files after any change.',
    BACKUP_DRILL_FAILED: 'An app did not become healthy when a drill started it from its backup.',
    BACKUP_UNREACHABLE:
      'The node that has a backup is offline, or its folder is missing or empty, so the backup cannot be restored.',
    BACKUP_UNFINISHED: 'The first run of a backup is under way or was interrupted, so the backup is not complete.',
    BACKUP_UNRECORDED: 'A run has ended while the mesh had no quorum. Its node keeps the result, and records it later.',
    RESTORE_NEEDED: 'The store is empty, and has no record of the files that a backup holds.',
    RESTORE_RUNNING: 'A node is restoring a backup.',
    RESTORE_STOPPED: 'A restore has failed, needs a signature, or waits for the node that runs it.',
    RESTORE_INCOMPLETE: 'The restore of a whole backup has not finished, or has left out apps, data or settings.',
    BACKUP_OVERDUE:
      'A scheduled backup has had no good run for twice its interval, for example because its node is off.',
  },
  rpc: {
    ...restoreContract.rpc,
    'backups.runner-rights': {
      summary: 'What the approved schedules let a node read, for a remote device that it has asked for data.',
      access: 'member',
      forRemote: true,
      touches: 'unprotected',
      input: z.object({ node: z.string().max(100) }),
      output: z.object({ runsSchedule: z.boolean(), mayReadHostPaths: z.boolean() }),
    },
    'backups.measure-here': {
      summary: 'The size of a host path of this node.',
      access: 'work',
      touches: 'computed',
      risk: 'read',
      input: watched.extend({ isPlan: z.boolean() }),
      output: z.object({ bytes: z.number(), isLowerBound: z.boolean() }),
    },
    'backups.changed-files-here': {
      summary: 'The single mounted files that an app has changed on this node.',
      access: 'work',
      touches: 'unprotected',
      risk: 'read',
      input: z.object({ app: z.string().max(100) }),
      output: z.array(z.string()),
    },
    'backups.watch-here': {
      summary: 'Look for changes in host paths or local volumes of this node, take a snapshot, or pause their app.',
      access: 'work',
      touches: 'computed',
      input: watchRequest,
      output: observation,
    },
    'backups.run-here': {
      summary: 'Start a scheduled backup of this node now.',
      access: 'work',
      touches: 'computed',
      forManagers: true,
      input: z.object({ path, drill: withDrill, dryRun }),
      output: running,
    },
  },
  streams: {
    ...restoreContract.streams,
    'backups.restore-here': {
      summary: "Import an app's volumes from a scheduled backup of this node.",
      activity: 'services',
      access: 'work',
      touches: 'computed',
      forManagers: true,
      input: z.object({ name: setName, path, asOf: time.optional(), dryRun, withDate: z.boolean().optional() }),
      output: z.union([z.boolean(), time]).describe('with `withDate`, the date of the restored data'),
    },
    'backups.read-here': {
      summary: "A file or listing of a backup on this node's disk. Only an admin may ask.",
      access: 'work',
      touches: { admin: "read a backup on a node's disk" },
      risk: 'read',
      input: backupFile,
      output: 'bytes',
    },
    'backups.restic-here': {
      summary: 'Run restic on a volume or host path of this node. It sends its requests, and takes the responses.',
      access: 'work',
      touches: 'computed',
      input: backupJob.extend({ isScheduled: z.boolean() }),
      upload: 'bytes',
      output: 'bytes',
    },
    'backups.browse-here': {
      summary: 'Files of a backup that this node can read, or their listing as JSON.',
      access: 'work',
      touches: 'computed',
      risk: 'read',
      input: fileRequest,
      output: 'bytes',
    },
    'backups.blob-here': {
      summary: "Content of a feature's state on this node. Private content is sealed to the recovery key.",
      access: 'work',
      touches: 'computed',
      risk: 'read',
      input: blobReference,
      output: 'bytes',
    },
  },
  api: {
    ...restoreContract.api,
    'backups.dependants': dependantsMethod,
    'backups.list': {
      summary: 'The known backups, with their schedules and last runs.',
      role: 'viewer',
      risk: 'read',
      touches: 'unprotected',
      input: z.strictObject({}),
      output: z.array(destination),
    },
    'backups.apps': {
      summary: 'When each app was last backed up, and its last drill.',
      role: 'viewer',
      risk: 'read',
      touches: 'unprotected',
      input: z.strictObject({}),
      output: z.array(appBackup),
    },
    'backups.state': {
      summary: "The features' state, as a backup holds it.",
      role: 'admin',
      risk: 'read',
      touches: 'computed',
      input: z.strictObject({ parts: optionalParts.default([]) }),
      output: exported,
      streams: 'items',
    },
    'backups.contents': {
      summary: "The apps' host paths and pulled images, with their sizes, and which of them a backup would hold.",
      role: 'admin',
      risk: 'read',
      touches: 'unprotected',
      input: z.strictObject({
        include: include.default([]),
        excludes: excludes.default([]),
        held: z.array(z.string()).readonly().default([]).describe('the ids of the host paths that the backup has'),
        isPlan: z.boolean().default(false).describe('measure all of them, each for at most ten seconds'),
      }),
      output: contents,
    },
    'backups.watch': {
      summary: 'Look for changes in host paths or local volumes, take a snapshot of them, or briefly pause their app.',
      role: 'admin',
      risk: 'read',
      touches: 'computed',
      input: z.strictObject(watchRequest.shape),
      output: observation,
    },
    'backups.restic': {
      summary: "Run restic on the caller's repository. It sends its requests, and takes the responses as the upload.",
      role: 'admin',
      risk: 'read',
      touches: 'computed',
      timeline: 'run restic for a backup',
      input: z.strictObject({ job }),
      upload: true,
      output: z.custom<Uint8Array>(),
      streams: 'bytes',
    },
    'backups.may-browse': {
      summary: 'Fails unless the caller may read that path of a backup.',
      role: 'admin',
      risk: 'read',
      touches: 'computed',
      input: z.strictObject({ path: selection.path }),
      output: z.null(),
    },
    'backups.files': {
      summary: "A folder in a backup. Without a path, the backup's volumes and host paths.",
      role: 'admin',
      risk: 'read',
      touches: 'computed',
      input: z.strictObject({ ...selection, node: nodeReference.optional() }),
      output: fileListing,
    },
    'backups.fetch': {
      summary: 'A file from a backup, or a folder as a tar archive.',
      role: 'admin',
      risk: 'read',
      touches: 'computed',
      timeline: 'fetch files from a backup',
      input: z.strictObject({ ...selection, asArchive, node: nodeReference.optional() }),
      output: z.custom<Uint8Array>(),
      streams: 'bytes',
    },
    'backups.blob': {
      summary: 'Content that `backups.state` refers to. Private content is sealed to the recovery key.',
      role: 'admin',
      risk: 'read',
      touches: 'computed',
      input: z.strictObject({ ...blobReference.shape, on: savedBlob.shape.on }),
      output: z.custom<Uint8Array>(),
      streams: 'bytes',
    },
    'backups.read': {
      summary: "A sealed file of a backup on a node's disk, or without a name a folder's names and sizes as JSON.",
      role: 'admin',
      risk: 'read',
      touches: { admin: "read a backup on a node's disk" },
      input: z.strictObject({ node: nodeReference, ...backupFile.shape }),
      output: z.custom<Uint8Array>(),
      streams: 'bytes',
    },
    'backups.recovery-key': {
      summary: 'The public key to which backups seal secrets.',
      role: 'viewer',
      risk: 'read',
      touches: 'unprotected',
      input: z.strictObject({}),
      output: z.object({
        key: publicKey.nullable(),
        lineage: lineage.optional(),
        canSetAtOnce: z.boolean().describe('the caller would wait for nobody'),
        rotatedKeyId: z.string().optional().describe('of the key that encrypts backups, if this mesh has rotated it'),
      }),
    },
    'backups.set-recovery-key': {
      summary: 'Replace that key. Its holder can read every secret.',
      role: 'admin',
      risk: 'high',
      touches: 'unprotected',
      safeguard: 'approval',
      timeline: 'replace the recovery key of backups',
      input: z.strictObject({
        key: publicKey,
        backupKey: z.hex().length(64).optional().describe('a new key for all data, with which each backup begins anew'),
      }),
      output: requested,
    },
    'backups.key': {
      summary: "The key that encrypts backups: the store's, unless a restore or a rotation has brought another.",
      role: 'admin',
      risk: 'read',
      touches: 'unprotected',
      reveals: { what: 'the key of the backups' },
      input: z.strictObject({}),
      output: z.string(),
    },
    'backups.inherit': {
      summary: 'Continue the backups of the mesh that this one was restored from, under its keys.',
      role: 'admin',
      risk: 'high',
      touches: 'unprotected',
      safeguard: 'approval',
      timeline: 'keep the recovery key of a restored backup',
      input: z.strictObject({ key: z.hex().length(64), recoveryKey: publicKey.nullable(), formerMeshes: lineage }),
      output: requested,
    },
    'backups.credentials': {
      summary: "The credentials of a scheduled remote target, if this node has them. Needs an admin's key.",
      role: 'admin',
      risk: 'read',
      touches: { admin: 'read the credentials of a backup', excludesPermits: true },
      reveals: { what: 'the credentials of the backup in {path}' },
      input: z.strictObject({ path }),
      output: z.string().nullable(),
    },
    'backups.lock': {
      summary: 'Keep other runs from a remote target, from the first item until the stream ends.',
      role: 'admin',
      risk: 'read',
      touches: 'computed',
      input: z.strictObject({ path }),
      output: z.boolean(),
      streams: 'items',
    },
    'backups.record-drill': {
      summary: "Record how an app's drill has ended.",
      role: 'admin',
      risk: 'write',
      touches: { app: 'name', action: 'record its drill' },
      safeguard: 'undo',
      timeline: 'record a drill of {name}',
      input: z.strictObject({ name: z.string().max(40), ok: z.boolean(), text: z.string(), target: path }),
      output: z.null(),
    },
    'backups.last-restore': {
      summary: 'The result of the last restore of a whole backup.',
      role: 'viewer',
      risk: 'read',
      touches: 'unprotected',
      input: z.strictObject({}),
      output: lastRestore.nullable(),
    },
    'backups.record-restore': {
      summary: 'Record that such a restore has begun, or what it has left out.',
      role: 'admin',
      risk: 'write',
      touches: 'computed',
      safeguard: 'undo',
      timeline: 'record a restore from {from}',
      input: z.strictObject(lastRestore.shape),
      output: z.null(),
    },
    'backups.find': {
      summary: "The backup in a folder of the client's computer.",
      role: 'viewer',
      risk: 'read',
      touches: 'unprotected',
      input: place,
      output: destination.nullable(),
    },
    'backups.record': {
      summary: 'Record how a run has ended, or without an outcome that the first run has begun.',
      role: 'admin',
      risk: 'write',
      touches: 'computed',
      safeguard: 'undo',
      timeline: 'record the result of a backup',
      input: place.extend({ outcome: outcome.optional() }),
      output: z
        .object({ unrecorded: z.string() })
        .nullable()
        .describe('null, or why the mesh could not record the result, which this node then records later'),
    },
    'backups.record-damage': {
      summary: 'Record that a restore has found damage in a backup. Its next run then reads all of it back.',
      role: 'admin',
      risk: 'write',
      touches: 'unprotected',
      safeguard: 'undo',
      timeline: 'record damage in a backup',
      input: place.extend({ text: z.string() }),
      output: z.null(),
    },
    'backups.unknown-versions': {
      summary: 'The versions that the store has no record of, not even of their purge.',
      role: 'viewer',
      risk: 'read',
      touches: 'unprotected',
      input: z.strictObject({ versions: z.array(z.string().max(32)).max(VERSIONS_PER_CALL) }),
      output: z.array(z.string()),
    },
    'backups.buckets': {
      summary: 'The S3 buckets with their settings, apart from public access.',
      role: 'user',
      risk: 'read',
      touches: 'unprotected',
      input: z.strictObject({}),
      output: z.array(bucket),
    },
    'backups.restore-bucket': {
      summary: 'Create an S3 bucket with its settings, unless it exists.',
      role: 'admin',
      risk: 'write',
      touches: 'unprotected',
      safeguard: 'undo',
      timeline: 'restore the bucket {name}',
      input: z.strictObject({ ...bucket.shape, dryRun }),
      output: z.null(),
    },
    'backups.schedule': {
      summary: 'Back up regularly to a folder on a node, or to a remote target whose secret is set.',
      role: 'admin',
      risk: 'high',
      touches: 'unprotected',
      safeguard: 'approval',
      timeline: 'schedule a backup',
      input: z.strictObject({ node: nodeReference.optional(), ...scheduleSettings.shape, dryRun }),
      output: requested,
    },
    'backups.set-up': {
      summary:
        'Schedule a backup with its credentials and recovery key. Omitted settings stay. Sign the requests in their order.',
      role: 'admin',
      risk: 'high',
      touches: 'unprotected',
      safeguard: 'approval',
      timeline: 'set up a backup',
      input: setUpRequest.extend({ dryRun }),
      output: z.object({
        keep: count,
        periods: periods.optional(),
        readers: z.array(z.string()).describe('of the credentials'),
        requests: z.array(z.string()),
        order: setUpOrder.optional().describe('in a dry run: the input of the operation `backups.set-up`'),
      }),
    },
    'backups.run': {
      summary: 'Start a scheduled backup now.',
      role: 'admin',
      risk: 'write',
      touches: 'computed',
      safeguard: 'transient',
      timeline: 'start a scheduled backup',
      input: z.strictObject({ node: nodeReference.optional(), path, drill: withDrill, dryRun }),
      output: running,
    },
    'backups.dates': {
      summary: "The scheduled backups to which `backups.restore-app` can return an app's volumes, newest first.",
      role: 'admin',
      risk: 'read',
      touches: 'unprotected',
      input: z.strictObject({ name: setName }),
      output: z.object({
        backups: z.array(datedBackup),
        unread: z.array(z.object({ target: path, cause: z.string() })).describe('the targets whose dates are missing'),
      }),
    },
    'backups.restore-app': {
      summary: "Return an existing app's volumes to a scheduled backup. Their present contents are kept.",
      role: 'admin',
      risk: 'write',
      touches: { app: 'name', action: 'restore its data', excludesPermits: true },
      safeguard: 'undo',
      timeline: 'restore {name} from its backup',
      input: z.strictObject({
        name: setName,
        from: datedBackup
          .pick({ at: true, target: true })
          .optional()
          .describe('of `backups.dates`; default: the newest'),
        ifAt: time.optional().describe('the `at` of a dry run; refuses if the newest backup is now another'),
        dryRun,
      }),
      output: z.object({
        at: time,
        older: z
          .array(z.string())
          .optional()
          .describe('the volume sets that this backup missed, whose data is from an earlier one'),
      }),
    },
    'backups.forget': {
      summary: 'End the schedule of a backup and stop reporting on it. Its files stay.',
      role: 'admin',
      risk: 'high',
      touches: 'computed',
      safeguard: 'undo',
      timeline: 'forget a backup',
      input: place.extend({ node: nodeReference.optional(), dryRun }),
      output: requested,
    },
  },
} as const satisfies Contract;

declare module '#agent/platform/contract/contract.ts' {
  interface Contracts {
    backups: typeof contract;
  }
}
