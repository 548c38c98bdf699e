/** What the backup commands print with `--json`. `backup run` itself prints `store-transfer`. */
import * as z from 'zod';
import { documentOf, wall } from '#agent/platform/documents/shared.ts';
import { destination, fileListing, generationView as generation } from './model/schemas.ts';

const volumeGeneration = generation.omit({ objects: true, missing: true }).extend({ volumes: z.array(z.string()) });

export const documents = {
  'store-backups': documentOf('store-backups', { backups: z.array(destination) }).describe(
    '`backup list`, and `backup run` with `--on` or `--off`',
  ),
  'store-generations': documentOf('store-generations', {
    generations: z.array(generation),
    volumeGenerations: z.array(volumeGeneration),
    reach: z.record(z.string(), wall).describe('by app, the date of its oldest generation'),
  }).describe('`backup list FOLDER`'),
  'store-recovery-key': documentOf('store-recovery-key', { path: z.string(), isNew: z.boolean() }).describe(
    '`backup key`',
  ),
  'backup-files': documentOf('backup-files', {
    path: z.string(),
    pathType: fileListing.shape.type,
    ...fileListing.omit({ type: true }).shape,
  }).describe('`backup ls`'),
  'backup-get': documentOf('backup-get', { path: z.string(), target: z.string(), time: wall }).describe('`backup get`'),
  'store-drill': documentOf('store-drill', {
    apps: z.array(z.strictObject({ name: z.string(), ok: z.boolean(), text: z.string() })),
  }).describe('`backup drill`'),
} as const;
