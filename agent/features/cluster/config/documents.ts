import * as z from 'zod';
import { documentOf } from '#agent/platform/documents/shared.ts';
import { changeView, delivery } from './public/schemas.ts';
import { settingsView } from './contract.ts';

export const documents = {
  config: documentOf('config', settingsView.shape).describe('`config get`, `config explain`'),
  'config-history': documentOf('config-history', { changes: z.array(changeView) }).describe('`config history`'),
  'config-change': documentOf('config-change', {
    change: changeView.nullable(),
    ...delivery.shape,
    failures: z.array(z.string()).optional().describe('what `node restore` has not restored'),
  }).describe('`config set|unset|rollback`, `node rename|label|restore`'),
} as const;
