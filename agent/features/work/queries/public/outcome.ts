import type { AnswerRows } from './answer-rows.ts';

/** The result from one node. */
export type Outcome =
  | ({ readonly kind: 'answered'; readonly aid: string; readonly name: string } & AnswerRows)
  | { readonly kind: 'failed' | 'silent'; readonly aid: string; readonly name: string; readonly why: string };
