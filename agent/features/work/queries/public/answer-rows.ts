import type { Row } from './question.ts';

/** The rows of one node's answer, and how many further rows were omitted because of the size limit. */
export interface AnswerRows {
  readonly rows: readonly Row[];
  readonly left: number;
}
