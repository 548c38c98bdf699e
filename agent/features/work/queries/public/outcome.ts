import type { AnswerRows } from './answer-rows.ts';

/** The result of a query from one node: its rows, an error (`failed`), or no response (`silent`). */
export type Outcome =
  | ({ readonly kind: 'answered'; readonly aid: string; readonly name: string } & AnswerRows)
  | { readonly kind: 'failed' | 'silent'; readonly aid: string; readonly name: string; readonly why: string };
