/** What the volume commands print with `--json`. */
import * as z from 'zod';
import { documentOf } from '#agent/platform/documents/shared.ts';
import {
  fileEntry,
  foundVolumes,
  takeover,
  imported,
  moved,
  restored,
  snapshotView,
  usageView,
  volumeSpace,
  volumeView,
} from './public/schemas.ts';
import { retention } from './public/records.ts';

export const documents = {
  'volume-list': documentOf('volume-list', { volumes: z.array(volumeView), space: z.array(volumeSpace) }).describe(
    '`volume list`, `volume show`',
  ),
  'volume-snapshots': documentOf('volume-snapshots', {
    snapshots: z.array(snapshotView),
    usage: z.array(usageView),
  }).describe('`volume snapshots`'),
  'volume-files': documentOf('volume-files', { files: z.array(fileEntry) }).describe('`volume files`'),
  'volume-fetch': documentOf('volume-fetch', {
    volume: z.string(),
    target: z.string(),
    copied: z.array(z.string()).describe('paths on this computer'),
    present: z.array(z.string()).describe('paths on this computer that were there already'),
    deleted: z.array(z.string()).describe('paths in the volume'),
    left: z.array(z.object({ path: z.string(), why: z.string() })).describe('not copied, or not deleted'),
  }).describe('`volume get`, `app cp`, when they copy single files of a volume'),
  'volume-get': documentOf('volume-get', { path: z.string(), target: z.string() }).describe('`volume get`'),
  'volume-retention': documentOf('volume-retention', { service: z.string(), retention }).describe('`volume retention`'),
  'volume-limit': documentOf('volume-limit', { service: z.string(), bytes: z.int().nullable() }).describe(
    '`volume limit`',
  ),
  'volume-prune': documentOf('volume-prune', {
    service: z.string(),
    path: z.string().optional(),
    bytes: z.number(),
  }).describe('`volume prune`'),
  'volume-move': documentOf('volume-move', moved.shape).describe('`volume move`'),
  'volume-restore': documentOf('volume-restore', restored.shape).describe('`volume restore`'),
  'volume-import': documentOf('volume-import', imported.shape).describe('`volume import`'),
  'volume-export': documentOf('volume-export', { file: z.string(), bytes: z.int() }).describe('`volume export`'),
  'volume-remove': documentOf('volume-remove', {
    service: z.string(),
    volumes: z.array(z.string()),
    snapshot: z.string().optional(),
  }).describe('`volume remove`'),
  'volume-recover': documentOf('volume-recover', { found: z.array(foundVolumes) }).describe('`volume recover`'),
  'node-take-over': documentOf('node-take-over', { ...takeover.shape, isQuorumRepaired: z.boolean() }).describe(
    '`node take-over`',
  ),
  'volume-dismiss': documentOf('volume-dismiss', { service: z.string() }).describe('`volume dismiss`'),
} as const;
