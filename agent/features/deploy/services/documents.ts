/** What the service commands print with `--json`. */
import * as z from 'zod';
import { documentOf } from '#agent/platform/documents/shared.ts';
import { historyEntry, nodeLogLine, nodeNeeds, serviceView } from './public/schemas.ts';

export const documents = {
  'service-status': documentOf('service-status', serviceView.shape).describe(
    '`service run`, `service update`, `service restore`',
  ),
  'service-list': documentOf('service-list', { services: z.array(serviceView) }).describe('`service list`'),
  'service-history': documentOf('service-history', { changes: z.array(historyEntry) }).describe('`service history`'),
  'service-dismiss': documentOf('service-dismiss', { name: z.string(), node: z.string(), path: z.string() }).describe(
    '`service dismiss`',
  ),
  'node-confirmed': documentOf('node-confirmed', { request: z.string(), isPending: z.boolean() }).describe(
    '`node confirm`',
  ),
  'node-prepared': documentOf('node-prepared', nodeNeeds.shape).describe('`node prepare`'),
  'service-log': documentOf('service-log', nodeLogLine.shape).describe('`service logs`, one for each line'),
  'service-stop': documentOf('service-stop', {
    name: z.string(),
    unconfirmed: z.array(z.string()).describe('nodes on which it may still run'),
  }).describe('`service stop`'),
} as const;
