/** What a change prints with `--json`, and the schema of a plan. */
import * as z from 'zod';
import { defineOutputs } from '#agent/platform/documents/outputs.ts';
import { count, documentOf, flag, text } from '#agent/platform/documents/shared.ts';
import { consequenceSchema } from '#agent/platform/health/consequence.ts';

const texts = z.array(text);

export const documents = {
  change: documentOf('change', { change: text, message: text, skipped: texts, lost: texts }).describe(
    'a change that has no document of its own',
  ),
};

const approval = z.strictObject({
  what: text,
  needed: count,
  voters: count,
  needsPerson: flag,
  admins: count.optional(),
  waitingFor: text.nullable(),
});

export const outputs = defineOutputs({
  'changes.plan': z.strictObject({
    id: text.describe('for `changes.apply`'),
    lines: texts.describe('the whole plan, as text to show'),
    steps: texts.describe('each completes "would"; empty if there is nothing to do'),
    details: texts.optional().describe('sentences that describe the steps further'),
    consequences: z
      .array(consequenceSchema)
      .optional()
      .describe('the difference that it makes to apps, votes, failover and backups'),
    warnings: texts.optional(),
    skipped: texts.optional().describe('the parts of the request that it would leave undone'),
    losses: z
      .array(z.strictObject({ id: text, text }))
      .optional()
      .describe('data that may exist nowhere else'),
    lossText: text.optional(),
    lossAdvice: text.optional(),
    approval: approval.optional().describe('as from `approvals.preview`'),
    comparedBy: z.unknown().optional().describe("for roboNet's own clients"),
    resolved: z.unknown().optional().describe("for roboNet's own clients"),
  }),
});
