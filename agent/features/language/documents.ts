/** What the language commands print with `--json`. */
import * as z from 'zod';
import { answerRows, found, steps } from '#agent/platform/documents/results.ts';
import { count, documentOf, flag, millis, name, text, wall } from '#agent/platform/documents/shared.ts';

export const documents = {
  sentence: documentOf('sentence', {
    sentence: text,
    id: text.describe('of the plan: the same sentence has the same one on every node'),
    steps: steps.describe('the plan'),
    outlook: z
      .strictObject({
        targets: z.array(name).describe('nodes that are meant now, before any condition'),
        questionCount: count.describe('questions to all of them together'),
        tookMsMax: millis.describe('what the slowest question may take'),
        turnCountMax: count.describe('machines that may have to do something'),
        risk: text.describe('class of that; `none` where it only asks'),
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
        targets: z.array(name).describe('nodes that are meant now'),
        risk: text.describe('class of what machines are to do; `none` where it only asks'),
        needed: count.nullable().describe('approvals that each run takes'),
        voters: count,
        asksOthers: flag.describe('somebody else than this node has to agree each time'),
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
        input: text.nullable().describe('what it is told besides the nodes'),
        output: text,
        needs: text.describe('what a machine must have'),
        risk: text.describe('its class'),
        approval: text.nullable().describe('its command in `robonet policy`; null where the mesh is not asked'),
      }),
    ),
  }).describe('`verbs`'),
} as const;
