/** What the actions commands print with `--json`, and what the API returns. */
import * as z from 'zod';
import { defineOutputs, requestId } from '#agent/platform/documents/outputs.ts';
import { aid, count, documentOf, flag, name, text } from '#agent/platform/documents/shared.ts';
import { command } from '#agent/platform/documents/waiting.ts';

export const documents = {
  action: documentOf('action', {
    action: text.describe('`reboot`, `shutdown`, `restart-service`, `update-packages`, `put-file`'),
    command,
    stays: z.array(text).describe('`shutdown`: nodes that accepted the shutdown but are still online'),
  }).describe(
    '`reboot`, `shutdown`, `restart-service`, `update-packages`, `file put`, and `do` when it runs an action',
  ),
} as const;

export const outputs = defineOutputs({
  act: z.strictObject({
    action: text,
    what: text,
    risk: text,
    targets: z
      .array(z.strictObject({ aid, name, voter: flag, text: text.describe("the node's own preview") }))
      .describe('in execution order'),
    left: z.array(z.strictObject({ name, why: text })).describe('selected nodes that were skipped'),
    needed: count.nullable().describe('approvals needed'),
    voters: count,
    person: flag.describe('a person must approve it'),
    wholeMesh: flag.optional().describe('it shuts down every online voter'),
    request: requestId,
  }),
});
