/** What `robonet ui` prints with `--json`. */
import * as z from 'zod';
import { documentOf } from '#agent/platform/documents/shared.ts';
import { listenerSchema } from '#agent/platform/http/settings.ts';

export const documents = {
  ui: documentOf('ui', {
    url: z.string().describe('to open in a browser; contains the token'),
    token: z.string(),
    ...listenerSchema.shape,
  }).describe('`ui`, once it listens'),
} as const;
