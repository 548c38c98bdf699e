import * as z from 'zod';
import type { Contract } from '#agent/platform/contract/contract.ts';
import { dependantsMethod } from '#agent/platform/authority/dependants.ts';
import { nodeReference } from '#agent/platform/contract/inputs.ts';
import { errors } from './errors.ts';
import { bucket } from './generations.ts';
import { BACKUP_LIMITS as LIMITS } from './limits.ts';
import { isRemoteAddress } from './remote-address.ts';

export const VERSIONS_PER_CALL = 1_000;

const count = z.int().min(0);
/** The client may run on Windows. */
const path = z
  .string()
  .min(1)
  .max(4_096)
  .refine((text) => !isRemoteAddress(text, true), {
    error: 'expected a folder, not a remote address; mount the remote storage and name its folder',
  });
const time = z.number().describe('milliseconds since 1970');
const hostPath = z
  .string()
  .max(200)
  .regex(/^(?:\/(?!\.{1,2}(?:\/|$))[^/\p{Cc}]+)+$/u, {
    error: 'expected an absolute path such as /mnt/usb/backup, without ".."',
  })
  .refine((text) => !/^(?:\/var)?\/tmp(?:\/|$)/.test(text), {
    error: 'a temporary folder cannot hold a scheduled backup',
  });

const place = z.strictObject({
  path,
  computer: z.string().max(255).optional().describe("the client's host name, unless it runs on this node"),
});
export type Place = z.infer<typeof place>;

export const good = z.object({
  mountPoint: path,
  generation: count,
  objects: count,
  bytes: count,
  keep: count.optional().describe('the generations that the backup keeps'),
  lostGenerations: count.default(0).describe('older generations that are damaged and set aside'),
  lostVersions: count
    .default(0)
    .describe('versions in older generations that neither the backup nor the store has intact'),
  repaired: count
    .default(0)
    .describe('damaged or missing files that were copied again, since the last run that a person started'),
  vanished: count
    .default(0)
    .describe('generations whose files were gone, at or after the last run that a person started'),
  wasEmptied: z
    .boolean()
    .default(false)
    .describe('the folder was found empty, at or after the last run that a person started'),
});
export const failure = z.object({ cause: z.string(), next: z.string() });
export type Failure = z.infer<typeof failure>;
const outcome = z.union([z.strictObject({ good }), z.strictObject({ failure })]);
export type Outcome = z.infer<typeof outcome>;

export const scheduleSettings = z.object({
  path: hostPath,
  everyMs: z.int().min(LIMITS.everyMsMin, { error: 'expected at least one minute' }),
  keep: z.int().min(1).max(LIMITS.keepMax),
  systemDisk: z.boolean(),
});

export const destination = z.strictObject({
  host: z.string().describe('the node or computer that has the disk'),
  path: z.string(),
  schedule: z
    .strictObject({
      everyMs: count,
      keep: count,
      author: z.string(),
      since: time,
      ended: z.string().nullable().describe('why its author may no longer run it'),
    })
    .nullable(),
  lastGood: good.extend({ at: time }).nullable(),
  lastFailure: failure.extend({ at: time }).nullable().describe('null if the last run was good'),
});
export type Destination = z.infer<typeof destination>;

const dryRun = z.boolean().default(false);
const running = z.object({ isRunning: z.boolean() });
const requested = z.custom<{ readonly request: string | null }>();

export const contract = {
  errors,
  events: {
    BACKUP_FAILED:
      'The last run of a backup failed, or could not copy everything. Its earlier generations can still be restored.',
    BACKUP_DAMAGED: 'The newest generation of a backup is complete, but its disk has lost or damaged files.',
    BACKUP_UNFINISHED: 'The first run of a backup is under way or was interrupted, so the backup is not complete.',
    BACKUP_OVERDUE:
      'A scheduled backup has had no good run for twice its interval, for example because its node is off.',
  },
  rpc: {
    'backups.run-here': {
      summary: 'Start a scheduled backup of this node now.',
      access: 'work',
      input: z.object({ path, dryRun }),
      output: running,
    },
  },
  api: {
    'backups.dependants': dependantsMethod,
    'backups.list': {
      summary: 'The known backups, with their schedules and last runs.',
      role: 'viewer',
      risk: 'read',
      input: z.strictObject({}),
      output: z.array(destination),
    },
    'backups.find': {
      summary: "The backup in a folder of the client's computer.",
      role: 'viewer',
      risk: 'read',
      input: place,
      output: destination.nullable(),
    },
    'backups.record': {
      summary: 'Record how a run has ended, or without an outcome that the first run has begun.',
      role: 'admin',
      risk: 'write',
      input: place.extend({ outcome: outcome.optional() }),
      output: z.null(),
    },
    'backups.unknown-versions': {
      summary: 'The versions that the store has no record of, not even of their purge.',
      role: 'viewer',
      risk: 'read',
      input: z.strictObject({ versions: z.array(z.string().max(32)).max(VERSIONS_PER_CALL) }),
      output: z.array(z.string()),
    },
    'backups.buckets': {
      summary: 'The S3 buckets with their settings, apart from public access.',
      role: 'user',
      risk: 'read',
      input: z.strictObject({}),
      output: z.array(bucket),
    },
    'backups.restore-bucket': {
      summary: 'Create an S3 bucket with its settings, unless it exists.',
      role: 'admin',
      risk: 'write',
      input: z.strictObject({ ...bucket.shape, dryRun }),
      output: z.null(),
    },
    'backups.schedule': {
      summary: 'Back up regularly to a folder on a node.',
      role: 'admin',
      risk: 'high',
      input: z.strictObject({ node: nodeReference, ...scheduleSettings.shape, dryRun }),
      output: requested,
    },
    'backups.run': {
      summary: 'Start a scheduled backup now.',
      role: 'admin',
      risk: 'write',
      input: z.strictObject({ node: nodeReference, path, dryRun }),
      output: running,
    },
    'backups.forget': {
      summary: 'End the schedule of a backup and stop reporting on it. Its files stay.',
      role: 'admin',
      risk: 'high',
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
