/** What the app commands print with `--json`. */
import * as z from 'zod';
import {
  containerStatus,
  nodeLogLine,
  serviceView,
  spreadMove,
  versionView,
} from '#agent/features/deploy/services/public/schemas.ts';
import { documentOf } from '#agent/platform/documents/shared.ts';

const section = z.record(z.string(), z.record(z.string(), z.unknown()));
const resources = {
  networks: section.optional(),
  volumes: section.optional(),
  secrets: section.optional(),
  configs: section.optional(),
};

export const documents = {
  'app-config': documentOf('app-config', { name: z.string(), services: section, ...resources })
    .loose()
    .describe('`app config`; without `v` and `type`, the output of `docker compose config --format json`'),
  'app-status': documentOf('app-status', serviceView.shape).describe(
    '`app up`, `app update`, `app rollback`, `app restart`, `app stop`, `app start`, `app rename`, `app pin`, `app unpin`, `app address`',
  ),
  'app-history': documentOf('app-history', { name: z.string(), versions: z.array(versionView) }).describe(
    '`app history`',
  ),
  'app-list': documentOf('app-list', { apps: z.array(serviceView) }).describe('`app list`'),
  'app-containers': documentOf('app-containers', {
    containers: z
      .array(
        containerStatus.extend({
          app: z.string(),
          node: z.string().nullable(),
          state: z.string().describe("as in `app-list`; also stopped, pending, away, or its replica's state"),
          image: z.string(),
          ports: z.array(z.string()).readonly(),
          memoryLimitBytes: z.number().optional(),
        }),
      )
      .readonly(),
  }).describe('`app ps`, `app stats`'),
  'app-spread': documentOf('app-spread', { moves: z.array(spreadMove) }).describe(
    '`app spread`, and `app move` for an app without volumes',
  ),
  'app-log': documentOf('app-log', nodeLogLine.shape).describe('`app logs`, one for each line'),
  'app-exec': documentOf('app-exec', {
    node: z.string().optional().describe('with --all'),
    stream: z.enum(['stdout', 'stderr']).optional(),
    data: z.string().optional().describe('base64'),
    code: z.int().optional().describe('only in the last one'),
  }).describe('`app exec`, `app run`, one for each piece of output'),
  'app-copy': documentOf('app-copy', {
    name: z.string(),
    node: z.string().optional(),
    from: z.string(),
    to: z.string(),
    skipped: z.array(z.string()),
  }).describe('`app cp`'),
  'app-nodes': documentOf('app-nodes', {
    name: z.string(),
    nodes: z.array(z.string()),
    failed: z.array(z.object({ node: z.string(), error: z.string() })),
  }).describe('`app exec`, `app cp`, the last one with --all'),
  'app-export': documentOf('app-export', {
    name: z.string(),
    files: z.array(z.string()),
    withheld: z.array(z.string()).describe('private files and variables that were left out'),
    omitted: z.array(z.string()).optional().describe('with --with-data: what the app has, and the folder lacks'),
    outdated: z
      .array(z.string())
      .optional()
      .describe("without --with-data: the project's folders and files that lack the app's changes"),
    command: z.array(z.string()).describe('deploys the app from there'),
  }).describe('`app export`'),
  'app-down': documentOf('app-down', {
    name: z.string(),
    volumes: z.array(z.string()).describe('they are kept'),
    unconfirmed: z.array(z.string()).describe('nodes on which it may still run'),
  }).describe('`app down`'),
} as const;
