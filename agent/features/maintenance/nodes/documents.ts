/** What `node drain` and `node remote` print with `--json`. */
import * as z from 'zod';
import { defineOutputs, requested } from '#agent/platform/documents/outputs.ts';
import { aid, count, documentOf, fieldsOf, fingerprint, name, text, wall } from '#agent/platform/documents/shared.ts';
import { holdingSchema } from '#agent/platform/workloads/holdings.ts';

const heldTask = z.strictObject({ id: text, command: text, by: name.describe('the node that submitted it') });

export const documents = {
  'node-remote': documentOf('node-remote', {
    node: z.string(),
    remote: z.boolean(),
    dependants: z
      .array(z.strictObject({ what: z.string(), ends: z.boolean(), next: z.string() }))
      .describe('what has stopped, and the keys to replace'),
  }).describe('`node remote`'),
  drain: documentOf('drain', {
    aid,
    fingerprint,
    name,
    stage: z
      .enum(['in-service', 'tasks', 'vote', 'done', 'cut-short'])
      .describe(
        'what remains to hand over; `done`: safe to unplug; `cut-short`: it went offline early, and `account` lists the affected work',
      ),
    account: z
      .strictObject({
        since: wall,
        vote: z.enum(['none', 'held', 'only']),
        running: z.array(heldTask).describe('tasks running on the node'),
        results: z.array(heldTask).describe('tasks whose result no other node has'),
        more: count.describe('further tasks that are not listed'),
        stored: z
          .strictObject({ bytes: count, hasRecords: z.boolean(), hasKey: z.boolean() })
          .optional()
          .describe('what the object store still needs it for'),
        held: z
          .array(holdingSchema)
          .optional()
          .describe('other workloads, and folders with data that stay on the node'),
      })
      .nullable()
      .describe('work and data that only this node holds; null if unknown'),
  }).describe('`node drain`'),
};

export const outputs = defineOutputs({
  drain: requested(z.null()),
  'drain-view': fieldsOf(documents.drain),
});
