/** What the actions commands print with `--json`. */
import * as z from 'zod';
import { documentOf, text } from '#agent/platform/documents/shared.ts';
import { command } from '#agent/platform/documents/waiting.ts';

export const documents = {
  action: documentOf('action', {
    action: text.describe('`reboot`, `shutdown`, `restart-service`, `update-packages`, `put-file`'),
    command,
    stays: z.array(text).describe('`shutdown`: nodes that said that they go, and are still there'),
  }).describe('`reboot`, `shutdown`, `restart-service`, `update-packages`, `file put`, and `do` where the sentence orders something'),
} as const;
