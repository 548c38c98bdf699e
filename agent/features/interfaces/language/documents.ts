/** What the language commands print with `--json`, and what the API returns. */
import * as z from 'zod';
import { defineOutputs, requestId } from '#agent/platform/documents/outputs.ts';
import { answerRows, found, steps } from '#agent/platform/documents/results.ts';
import { count, documentOf, flag, millis, name, text, wall } from '#agent/platform/documents/shared.ts';

export const documents = {
  sentence: documentOf('sentence', {
    sentence: text,
    id: text.describe('the plan ID; the same sentence has the same ID on every node'),
    steps: steps.describe('the plan'),
    outlook: z
      .strictObject({
        targets: z.array(name).describe('the currently selected nodes, before any condition'),
        questionCount: count.describe('total number of queries'),
        tookMsMax: millis.describe('timeout of the slowest query'),
        turnCountMax: count.describe('nodes that may be changed'),
        risk: text.describe('the risk class; `none` if read-only'),
      })
      .optional()
      .describe('`--plan` without a schedule'),
    stages: z
      .array(z.strictObject({ targets: z.array(name) }))
      .optional()
      .describe('`--plan` with several `query` steps: the nodes of each'),
    answer: text.optional().describe('one plain sentence'),
    rows: answerRows.optional().describe("details from a feature's method"),
    draft: z
      .strictObject({
        nextAt: wall.describe('when it would run first'),
        targets: z.array(name).describe('the currently selected nodes, before any condition'),
        risk: text.describe('the risk class; `none` if read-only'),
        needed: count.nullable().describe('approvals needed for each run'),
        voters: count,
        asksOthers: flag.describe('true if each run needs approval from another node'),
      })
      .optional()
      .describe('`--plan` with a schedule'),
    ...found,
  }).describe('`do`'),
  verbs: documentOf('verbs', {
    verbs: z.array(
      z.strictObject({
        name: text,
        kind: z.enum(['question', 'order']),
        summary: text,
        input: text.nullable().describe('its arguments'),
        output: text,
        needs: text.describe('what a machine must have'),
        risk: text.describe('its risk class'),
        approval: text.nullable().describe('its command in `robonet policy`; null if it needs no approval'),
      }),
    ),
  }).describe('`verbs`'),
} as const;

const change = z
  .strictObject({ name: text, input: z.record(text, z.unknown()) })
  .optional()
  .describe('the change that it asks for, as `changes.plan` takes it');

export const sentenceResult = z.strictObject({
  id: text,
  answer: text.describe('one plain sentence'),
  rows: answerRows.describe('details with formatted values, exceptions first; the keys are the headings'),
  request: requestId,
});

export const speechGrammar = z.strictObject({
  templates: z.array(
    z.strictObject({
      template: text.describe('in lower case, with `(either|or)`, `[optional]` and `{list}`'),
      changes: flag.describe('its sentences need confirmation'),
    }),
  ),
  lists: z
    .record(text, z.array(text))
    .describe('the spoken entries of each list, such as `"node": ["pi attic"]`; the parser accepts them in this form'),
  words: z
    .array(text)
    .optional()
    .describe('further words that the parser accepts, for a recogniser that does not need whole templates'),
  phrasings: z
    .array(text)
    .optional()
    .describe('broader templates, for a language model; some sentences have no plan, and a list may be missing'),
  menu: z
    .array(z.strictObject({ topic: text, label: text, template: text }))
    .optional()
    .describe(
      'one plain template for each operation of a feature, in an order that does not depend on the mesh; a list may be empty',
    ),
});

export const outputs = defineOutputs({
  'language.plan': z.union([
    z.strictObject({
      kind: z.literal('plan'),
      id: text,
      steps,
      sentence: text.optional().describe('after a correction, the whole sentence to pass to `language.run`'),
      ignored: z.array(text).optional().describe('words of a question that the plan does not account for'),
      summary: text,
      targets: z.array(name),
      risk: text,
      needsConfirmation: flag.describe('`language.run` needs the id in `confirm`'),
      change,
    }),
    z.strictObject({
      kind: z.literal('choices'),
      message: text,
      choices: z.array(text).describe('whole sentences that have a plan'),
    }),
    z.strictObject({
      kind: z.literal('refusal'),
      reason: text,
      message: text,
      command: z.array(text).optional(),
      page: z
        .strictObject({ panel: text, item: text.optional() })
        .optional()
        .describe('where the web page does the same'),
      change,
    }),
  ]),
  'language.run': sentenceResult,
  'language.grammar': speechGrammar,
});
