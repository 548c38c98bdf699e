/** What the update commands print with `--json`. */
import * as z from 'zod';
import { documentOf, flag, name, text } from '#agent/platform/documents/shared.ts';

const release = z.strictObject({ version: text, build: text });

export const documents = {
  update: documentOf('update', {
    from: release,
    to: release,
    changed: flag.describe('false if it was already installed'),
    signed: text.nullable().describe("the signature's trusted comment"),
    neighbours: z.array(name).describe('the peers it was downloaded from'),
  }).describe('`update`'),
  'update-finalize': documentOf('update-finalize', { from: z.int(), to: z.int() }).describe('`update --finalize`: the mesh version before and after'),
  'update-everywhere': documentOf('update-everywhere', {
    release,
    nodes: z.array(name).describe('the updated nodes, in rollout order'),
    skipped: z.array(z.strictObject({ name, why: text })),
  }).describe('`update --everywhere`'),
} as const;
