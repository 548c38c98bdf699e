/** What the actions commands print with `--json`, and what the API returns. */
import * as z from 'zod';
import { defineOutputs } from '#agent/platform/documents/outputs.ts';
import { documentOf, text } from '#agent/platform/documents/shared.ts';
import { command } from '#agent/platform/documents/waiting.ts';
import { actAnswer } from './public/outputs.ts';

export const documents = {
  action: documentOf('action', {
    action: text.describe('`reboot`, `shutdown`, `restart-service`, `update-packages`, `put-file`'),
    command,
    stays: z.array(text).describe('`shutdown`: nodes that accepted the shutdown but are still online'),
  }).describe(
    '`reboot`, `shutdown`, `restart-service`, `update-packages`, `file put`, and `do` when it runs an action',
  ),
} as const;

export const outputs = defineOutputs({ act: actAnswer });
