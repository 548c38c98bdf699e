/** What `robonet ui` prints with `--json`. */
import * as z from 'zod';
import { documentOf } from '#agent/platform/documents/shared.ts';
import { listenerSchema } from '#agent/platform/http/settings.ts';
import { contract, deviceView } from './contract.ts';

export const documents = {
  ui: documentOf('ui', {
    url: z.string().describe('to open in a browser; contains the token'),
    token: z.string(),
    ...listenerSchema.shape,
  }).describe('`ui`, once it listens'),
  'ui-status': documentOf('ui-status', contract.api['ui.status'].output.shape).describe(
    '`ui enable`, `ui disable`, `ui confirm`, `ui reserve` and `ui devices`',
  ),
  'ui-pairing': documentOf('ui-pairing', {
    url: z.string().describe('to open on the device; contains the code, unless that is for recovery'),
    code: z.string().describe('to type on the device'),
  }).describe('`ui pair`, while it waits'),
  'ui-paired': documentOf('ui-paired', deviceView.pick({ name: true, role: true, key: true }).shape).describe(
    '`ui pair`, at its end',
  ),
} as const;
