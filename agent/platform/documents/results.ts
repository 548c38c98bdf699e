/** Fields shared by documents that report results from several nodes. */
import * as z from 'zod';
import { aid, count, name, text } from './shared.ts';

export const party = z.strictObject({ aid, name });

export const answerRows = z.array(z.record(text, z.union([text, count, z.null()]))).describe('`robonet ask --help`');

export const steps = z.array(
  z.looseObject({
    kind: z.enum([
      'schedule',
      'query',
      'scatter',
      'gather',
      'filter',
      'rank',
      'synthesize',
      'act',
      'tell',
      'wait',
      'call',
    ]),
  }),
);

export const found = {
  answers: z
    .array(z.strictObject({ question: text, answers: z.array(z.strictObject({ ...party.shape, rows: answerRows })) }))
    .optional(),
  nodes: z
    .array(z.strictObject({ ...party.shape, values: z.array(text).describe('the supporting evidence') }))
    .optional()
    .describe('the matching nodes, if the sentence asks which'),
  unknown: z
    .array(z.strictObject({ ...party.shape, why: text }))
    .optional()
    .describe('nodes that lack the value that a condition or ranking needs'),
  anomalies: z
    .array(z.strictObject({ name, text }))
    .optional()
    .describe('how a node differs from the others, if requested'),
  failed: z.array(z.strictObject({ ...party.shape, why: text })).optional(),
  silent: z.array(z.strictObject({ ...party.shape, why: text })).optional(),
};

/** One node's outcome in a query: its rows, or why it returned none. */
export const queryOutcome = z.union([
  z.strictObject({
    kind: z.literal('answered'),
    ...party.shape,
    rows: answerRows,
    left: count.describe('rows omitted'),
  }),
  z.strictObject({ kind: z.enum(['failed', 'silent']), ...party.shape, why: text }),
]);
