/** The schemas of schedules, results and listings, for the API and the key-value store. */
import * as z from 'zod';
import { errorRemedies, terminalPassages } from '#agent/platform/health/remedy-schema.ts';
import { wall } from '#agent/platform/documents/shared.ts';
import { periods } from './history.ts';
import { loss } from './holds.ts';
import { space } from './space.ts';
import { BACKUP_LIMITS as LIMITS } from './limits.ts';
import { optionalParts } from '../state/manifest.ts';
import { excludes } from '../restic/job.ts';
import { isRemoteAddress, parseAddress } from '../storage/address.ts';
import { include, undecided } from './contents.ts';

export const VERSIONS_PER_CALL = 1_000;

const isAddress = (text: string): boolean => parseAddress(text)?.text === text;
export const count = z.int().min(0);
/** A backup's folder or remote address. It may be a Windows path, because the client may run on Windows. */
export const path = z
  .string()
  .min(1)
  .max(4_096)
  .refine((text) => !isRemoteAddress(text, true) || isAddress(text), {
    error: 'expected a folder, or an address such as s3://BUCKET/FOLDER without a password',
  });
export const time = z.number().describe('milliseconds since 1970');
const hostPath = z
  .string()
  .max(200)
  .refine((text) => /^(?:\/(?!\.{1,2}(?:\/|$))[^/\p{Cc}]+)+$/u.test(text) || isAddress(text), {
    error: 'expected an absolute path such as /mnt/usb/backup, without "..", or a remote address',
  })
  .refine((text) => !/^(?:\/var)?\/tmp(?:\/|$)/.test(text), {
    error: 'a temporary folder cannot hold a scheduled backup',
  });

export const place = z.strictObject({
  path,
  computer: z.string().max(255).optional().describe("the client's host name, unless it runs on this node"),
});
export type Place = z.infer<typeof place>;

const losses = z
  .array(loss)
  .readonly()
  .optional()
  .describe('sudden losses of data, for which the backup holds a generation');

const isVerified = z.boolean().optional().describe('the run has read the whole backup back');

export const good = z.object({
  mountPoint: path,
  date: time.optional().describe('the date of the backup, which is that of the generations that the run has written'),
  runMs: count.optional().describe('how long the run took; what was written meanwhile may not be in the backup'),
  isVerified,
  generation: count,
  objects: count,
  volumes: count.optional(),
  bytes: count,
  keep: count.optional().describe('the generations that the backup keeps'),
  apps: z.array(z.string()).readonly().optional().describe('the apps and services that can be restored from it'),
  partialApps: z.array(z.string()).readonly().optional().describe('those with a part in `omitted`'),
  removedApps: z
    .record(z.string(), time)
    .optional()
    .describe('by app that only earlier generations have, the date of its newest generation'),
  reach: z.record(z.string(), time).optional().describe('by app, the date of its oldest generation'),
  losses,
  space: space.optional().describe("of the target's disk; absent for a remote target"),
  omitted: z.array(z.string()).readonly().optional().describe('the data that it does not hold'),
  undecided: z.array(undecided).readonly().optional().describe('the part of that data which the owner must decide on'),
  torn: z.array(z.string()).readonly().optional().describe('the files that kept changing while they were copied'),
  hostPaths: z.array(z.string()).readonly().optional().describe('the ids of those that it holds'),
  excludes: z.array(z.string()).readonly().optional(),
  sample: z.string().max(32).optional().describe('the version of one of its objects'),
  lacksSecrets: z.boolean().optional().describe('the mesh had secrets, and no recovery key'),
  keyId: z.string().max(64).optional().describe('of the key that encrypts it'),
  sealedTo: z.string().max(100).nullish().describe('the public recovery key of its secrets; null without secrets'),
  withoutRestic: z
    .object({ cause: z.string(), next: z.string(), inTerminal: terminalPassages })
    .optional()
    .describe('files were copied as one archive'),
  lostGenerations: count.default(0).describe('older generations that are damaged and set aside'),
  setAsideIn: z
    .array(z.string())
    .readonly()
    .optional()
    .describe('the folders that have the files of those generations'),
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
export const failure = z.object({
  cause: z.string(),
  next: z.string(),
  remedies: errorRemedies,
  inTerminal: terminalPassages,
  service: z.string().max(100).optional().describe('whose volumes could not be read'),
  losses,
  isVerified,
});
export type Failure = z.infer<typeof failure>;
export const outcome = z.union([z.strictObject({ good }), z.strictObject({ failure })]);
export type Outcome = z.infer<typeof outcome>;

export const damage = z.object({ at: time, text: z.string() });

const timeOfDay = z.object({
  time: z.string().regex(/^(?:[01]\d|2[0-3]):[0-5]\d$/, { error: 'expected a time such as 03:00' }),
  timezone: z.string().max(64).describe('such as Europe/Oslo'),
});
export type TimeOfDay = z.infer<typeof timeOfDay>;

export const scheduleOptions = z.object({
  timeOfDay: timeOfDay.nullish().describe('when the runs begin, if the interval is whole days; null is any time'),
  periods: periods.optional(),
  parts: optionalParts.readonly().optional(),
  include: include.optional(),
  excludes: excludes.optional().describe('host paths, and paths inside volumes and host paths, that are left out'),
  bytesPerSecond: count.optional().describe('for a remote target; 0 is no limit'),
  drillEveryMs: count.optional().describe('a drill follows the first good run after this time; 0 is never'),
});

export const scheduleSettings = z.object({
  path: hostPath,
  everyMs: z.int().min(LIMITS.everyMsMin, { error: 'expected at least one minute' }),
  keep: z.int().min(1).max(LIMITS.keepMax),
  systemDisk: z.boolean(),
  ...scheduleOptions.shape,
});

export const drill = z.object({ at: time, ok: z.boolean(), text: z.string(), target: z.string() });
export type Drill = z.infer<typeof drill>;

export const lastRestore = z.object({
  from: path,
  isSuccessor: z.boolean().describe('this mesh was restored from another, so it may back up to the same targets'),
  isFinished: z.boolean(),
  missing: z.array(z.string().max(100)).max(LIMITS.missingNamesMax).describe('the first items that did not return'),
  more: count.describe('the number of the others'),
});
export type LastRestore = z.infer<typeof lastRestore>;

export const appBackup = z.strictObject({
  name: z.string(),
  hasData: z.boolean().describe('it has volumes or host paths'),
  backedUpAt: time.nullable(),
  since: time.nullable().describe('of its oldest generation in any backup'),
  target: z.string().nullable().describe('of that backup'),
  isPartial: z.boolean().describe('that backup leaves out a part of it, such as a host path'),
  drill: drill.nullable(),
  departed: z
    .object({ target: z.string(), backedUpAt: time })
    .optional()
    .describe('a newer backup whose disk has left the mesh with its node. Only a replacement of that node can use it'),
});
export type AppBackup = z.infer<typeof appBackup>;

export const destination = z.strictObject({
  host: z
    .string()
    .describe('the node or computer that has the disk; for a remote target, `any node` unless one was chosen'),
  path: z.string(),
  disk: z.string().optional().describe('the model and size of its disk, from its first run on'),
  schedule: z
    .strictObject({
      everyMs: count,
      keep: count,
      ...scheduleOptions.shape,
      systemDisk: z.boolean().optional(),
      hasFormerDefault: z
        .boolean()
        .optional()
        .describe('it is from before schedules kept weekly and monthly generations'),
      author: z.string(),
      since: time,
      ended: z.string().nullable().describe('why its author may no longer run it'),
    })
    .nullable(),
  lastGood: good
    .extend({ at: time, needsFormerKey: z.boolean().optional().describe('the recovery key was replaced since') })
    .nullable(),
  lastFailure: failure.extend({ at: time }).nullable().describe('null if the last run was good'),
  isFirstRunUnderWay: z.boolean().optional().describe('only in `backups.list`, and only for a schedule'),
  damage: damage.optional().describe('what a restore found damaged, until a run has read the whole backup back'),
  failedDrills: z
    .array(z.string())
    .readonly()
    .optional()
    .describe('the apps that did not start from it in their last drill'),
});
export type Destination = z.infer<typeof destination>;

export const unrecordedRun = z.object({
  backup: destination.describe('as the node that made the run knows it'),
  text: z.string().describe('why the mesh has not recorded the run, and what happens next'),
});
export type UnrecordedRun = z.infer<typeof unrecordedRun>;

export const selection = {
  target: path.optional().describe('a known backup; default: the newest that an online node can read'),
  path: z.string().max(4_096).default('').describe('APP/VOLUME/PATH, or the full path inside a host path'),
  asOf: time.optional(),
};
export const asArchive = z.boolean().optional().describe('a file comes as a tar archive too');
export const fileRequest = z.object({
  ...selection,
  asArchive,
  isListing: z.boolean(),
  datesOf: z.string().max(200).optional().describe('list the dates of the backups of this app, instead of files'),
});
export type FileRequest = z.infer<typeof fileRequest>;

export const datedBackup = z.object({
  at: time,
  target: path,
  older: z.array(z.string()).describe('the volume sets of which it may have only an earlier copy'),
});
export type DatedBackup = z.infer<typeof datedBackup>;

const fileType = z.enum(['file', 'folder', 'link', 'other']);
export const fileListing = z.object({
  time: time.describe('when these files were copied'),
  times: z.array(time).describe('of all copies of the volume or host path, oldest first'),
  type: fileType.describe('of the path'),
  entries: z.array(z.object({ name: z.string(), type: fileType, bytes: count, modifiedAt: time })),
  more: count.describe('the number of the other entries'),
});
export type FileListing = z.infer<typeof fileListing>;

export const generationView = z.strictObject({
  number: count,
  time: wall.nullable(),
  state: z.enum(['complete', 'incomplete', 'damaged']),
  objects: count,
  missing: count.describe('objects whose content the backup does not have'),
  bytes: count,
});
export type GenerationView = z.infer<typeof generationView>;

/** The start of a text in `omitted` about data of which the run kept an earlier copy. */
export const MISSED = 'the latest data of ';

/** Returns the text in `omitted` for volumes whose node was offline, so that the run kept their earlier copy. */
export const missedText = (set: string): string => `${MISSED}${set}, whose node was offline`;
