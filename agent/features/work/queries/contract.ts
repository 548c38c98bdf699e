/** What the queries feature offers to clients and other features. */
import * as z from 'zod';
import type { Contract } from '#agent/platform/contract/contract.ts';
import { nodeReference, nothing } from '#agent/platform/contract/inputs.ts';
import { QUESTION_LIMITS } from './public/limits.ts';
import type { Question } from './public/question.ts';
import type { Outcome } from './public/outcome.ts';
import type { QuerySource } from './questions.ts';

export const contract = {
  api: {
    'queries.installed': {
      summary: 'The queries that plugins add.',
      role: 'viewer',
      risk: 'read',
      touches: 'unprotected',
      input: nothing,
      output: z.custom<readonly Question[]>(),
    },
    ask: {
      summary: 'Query the selected nodes.',
      role: 'viewer',
      risk: 'read',
      touches: 'unprotected',
      input: z.strictObject({
        question: z.string().min(1).max(32),
        needs: z.string().max(1_000).default(''),
        on: z.array(nodeReference).max(1_000).default([]),
        deadlineMs: z
          .int()
          .min(1)
          .max(QUESTION_LIMITS.deadlineMsMax)
          .optional()
          .describe('the default depends on the question'),
        subject: z.string().max(64).optional().describe('return only rows about this subject'),
      }),
      output: z.custom<readonly Outcome[]>(),
    },
  },
  events: {
    SECURITY_FINDING: "a node's last security scan has a high-risk finding that is neither fixed nor accepted",
  },
} as const satisfies Contract;

declare module '#agent/platform/contract/contract.ts' {
  interface Contracts {
    queries: typeof contract;
  }
  interface Provided {
    queries: { extend(source: QuerySource): void };
  }
}
