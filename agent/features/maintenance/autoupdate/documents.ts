import * as z from 'zod';
import { documentOf } from '#agent/platform/documents/shared.ts';
import { overview } from './contract.ts';
import { scheduled } from './public/schemas.ts';

export const documents = {
  'auto-update-list': documentOf('auto-update-list', overview.shape).describe('`auto-update list`'),
  'auto-update': documentOf('auto-update', {
    ...scheduled.omit({ request: true }).shape,
    result: z.string().nullable().describe('of `--now`'),
  }).describe('`auto-update app`, `auto-update nodes`'),
} as const;
