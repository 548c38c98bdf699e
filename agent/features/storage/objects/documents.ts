/** What the store commands print with `--json`. */
import * as z from 'zod';
import { documentOf } from '#agent/platform/documents/shared.ts';
import {
  listing,
  location,
  purgedVersion,
  rebuildStatus,
  retentionPolicy,
  scrubReport,
  storeStatus,
} from './contract.ts';
import { objectInfo } from './public/object-info.ts';

const transfer = {
  done: z.array(objectInfo),
  unchanged: z.array(z.string()).describe('names that were up to date'),
  failed: z.array(z.strictObject({ name: z.string(), error: z.string() })),
  removed: z.array(z.string()).optional().describe('what `--mirror` deleted'),
  backup: z
    .strictObject({
      generation: z.int(),
      generations: z.int().describe('how many are kept'),
      pruned: z.array(z.int()).describe('generations that this run deleted'),
      damagedGenerations: z.array(z.int()),
      verifiedBytes: z.int(),
      vanished: z.int().describe('generations whose files are gone although no run has deleted them'),
      wasEmptied: z.boolean().describe('the folder held a backup at the last good run, and was found empty'),
      omitted: z.array(z.string()).optional().describe('the data that the backup does not hold'),
      repaired: z.array(z.string()).describe('names whose damaged or missing file was copied again'),
      carried: z.array(z.string()).describe('names that are kept although the store has no record of them'),
      lost: z.array(z.string()).describe('names with an older version that cannot be repaired'),
    })
    .optional()
    .describe('from `backup run`'),
  volumes: z.array(z.string()).optional().describe('the volumes that the backup holds, or that were restored from it'),
  state: z.array(z.string()).optional().describe('the apps, secrets and settings that were restored from a backup'),
  source: z
    .strictObject({
      at: z.number().nullable(),
      newer: z.strictObject({ at: z.number().nullable(), where: z.string() }).nullable(),
    })
    .optional()
    .describe('the time of what was restored, and a later backup'),
  kept: z
    .array(z.strictObject({ path: z.string(), keptAs: z.string() }))
    .optional()
    .describe('local files that `get` did not overwrite or delete, and where they are now'),
};

export const documents = {
  'store-transfer': documentOf('store-transfer', transfer).describe('`store put`, `get`, `restore` and `backup`'),
  'store-list': documentOf('store-list', listing.omit({ next: true }).shape).describe(
    '`store ls`, `versions` and `conflicts`',
  ),
  'store-remove': documentOf('store-remove', {
    removed: z.array(z.string()),
    held: z.boolean().optional().describe('after a purge: holders keep the data for the grace period'),
  }).describe('`store rm`'),
  'store-where': documentOf('store-where', location.shape).describe('`store where`'),
  'store-status': documentOf('store-status', storeStatus.shape).describe('`store status`'),
  'store-scrub': documentOf('store-scrub', scrubReport.shape).describe('`store scrub`'),
  'store-purged': documentOf('store-purged', { versions: z.array(purgedVersion) }).describe('`store purged`'),
  'store-prune': documentOf('store-prune', { versions: z.int(), bytes: z.int() }).describe('`store prune`'),
  'store-retention': documentOf('store-retention', retentionPolicy.shape).describe('`store retention`'),
  'store-rebuild': documentOf('store-rebuild', rebuildStatus.shape).describe('`store rebuild`'),
  'store-key': documentOf('store-key', {
    key: z.string(),
    backupKey: z.string().optional().describe('opens the backups of a mesh that was restored from another'),
    secretsKeys: z.array(z.string()).describe("the keys of the backups' secrets, if this computer has them"),
    dataKeys: z.array(z.string()).describe('the keys that replaced it for new data'),
  }).describe('`store key`'),
} as const;
