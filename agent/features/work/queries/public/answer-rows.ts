import type { Row } from './question.ts';

/** Rows, and how many were left out. */
export interface AnswerRows {
  readonly rows: readonly Row[];
  readonly left: number;
}
