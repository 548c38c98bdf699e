/** The schema of the output of `act`. The agent imports only its type. */
import * as z from 'zod';
import { requestId } from '#agent/platform/documents/outputs.ts';
import { aid, count, flag, name, text } from '#agent/platform/documents/shared.ts';

export const actAnswer = z.strictObject({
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
  request: requestId.describe('the high-risk request to follow with the `request` method; null in a dry run'),
});
