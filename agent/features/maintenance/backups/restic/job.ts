import * as z from 'zod';

const name = z.string().max(100);

/** The volume or host path that restic backs up. */
export const source = z.union([
  z.strictObject({
    service: name,
    volume: name,
    snapshot: name.optional().describe('absent for a local volume'),
    isFollowed: z.boolean().optional().describe('another volume will be read from the snapshot'),
  }),
  z.strictObject({ kind: name, id: z.string().max(1_000), node: name }).describe('a host path of `backups.state`'),
]);
export type JobSource = z.infer<typeof source>;

export const excludes = z
  .array(z.string().regex(/^\P{Cc}{1,200}$/u))
  .max(32)
  .readonly();

export const backupJob = z.object({
  source,
  parent: z.object({ id: z.string().regex(/^[0-9a-f]{64}$/), node: name }).optional(),
  excludes: excludes.describe('patterns, relative to the source'),
  isFullReadDue: z.boolean().optional().describe('for a file system without change times'),
  token: z.string().max(40).optional().describe('of a snapshot that `backups.watch` has taken'),
  marker: name.optional().describe("the text of the backup's own `backup.json`"),
});
export type BackupJob = z.infer<typeof backupJob>;

export const job = z.union([backupJob, z.object({ repackBytesMax: z.int().min(0).describe('for a prune') })]);
export type Job = z.infer<typeof job>;
