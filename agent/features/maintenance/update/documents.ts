/** What the update commands print with `--json`, and what the API returns. */
import * as z from 'zod';
import { defineOutputs, requested } from '#agent/platform/documents/outputs.ts';
import { documentOf, flag, name, text } from '#agent/platform/documents/shared.ts';
import { offerBySchema } from './install/offer.ts';
import { updateStatus } from './public/schemas.ts';

const release = z.strictObject({ version: text, build: text });

export const documents = {
  update: documentOf('update', {
    from: release,
    to: release,
    changed: flag.describe('false if it was already installed'),
    signed: text.nullable().describe("the signature's trusted comment"),
    neighbours: z.array(name).describe('the peers it was downloaded from'),
  }).describe('`update`'),
  'update-status': documentOf('update-status', updateStatus.shape).describe(
    '`update status`, `start`, `cancel` and `follow`',
  ),
  'update-finalize': documentOf('update-finalize', { from: z.int(), to: z.int() }).describe(
    '`update --finalize`: the mesh version before and after',
  ),
  'update-everywhere': documentOf('update-everywhere', {
    release,
    nodes: z.array(name).describe('the updated nodes, in rollout order'),
    skipped: z.array(z.strictObject({ name, why: text })),
  }).describe('`update --everywhere`'),
} as const;

export const outputs = defineOutputs({
  'push-agent': requested(z.null()),
  releases: z.array(offerBySchema),
});
