/** What the queries commands print with `--json`, and what the API returns. */
import * as z from 'zod';
import { defineOutputs } from '#agent/platform/documents/outputs.ts';
import { answerRows, party, queryOutcome } from '#agent/platform/documents/results.ts';
import { count, documentOf, name, text } from '#agent/platform/documents/shared.ts';

export const documents = {
  'node-answer': documentOf('node-answer', {
    question: text,
    ...party.shape,
    rows: answerRows,
    left: count.describe('rows omitted'),
  }).describe('`ask --follow`: one for each node that answers, then `answers`'),
  answers: documentOf('answers', {
    question: text,
    answers: z.array(z.strictObject({ ...party.shape, rows: answerRows, left: count.describe('rows omitted') })),
    failed: z.array(z.strictObject({ ...party.shape, why: text })).describe('nodes that refused'),
    silent: z.array(z.strictObject({ ...party.shape, why: text })).describe('nodes that did not respond in time'),
    anomalies: z
      .array(z.strictObject({ name, text }))
      .describe('how a node differs from the others; empty if fewer than three responded'),
  }).describe('`ask`'),
} as const;

export const outputs = defineOutputs({
  ask: z.array(queryOutcome),
  // The other fields of a query's declaration are for roboNet's own clients, and are not published.
  'queries.installed': z.array(
    z.looseObject({
      name: text,
      summary: text,
      columns: z.array(z.looseObject({ name: text, unit: text, text })),
      tookMsMax: count,
    }),
  ),
});
