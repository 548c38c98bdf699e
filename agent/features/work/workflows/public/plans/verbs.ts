/** The verbs of sentences. The grammar, the type check, the preview and the language model's prompt are derived from these declarations (K-32). Pure. */
import { ERRANDS } from '#agent/features/work/actions/public/errands.ts';
import { type Orderable, riskOf } from '#agent/features/work/actions/public/orderable.ts';
import { ACTIONS } from '#agent/features/work/actions/public/registry.ts';
import type { Question } from '#agent/features/work/queries/public/question.ts';
import { QUESTIONS } from '#agent/features/work/queries/public/registry.ts';
import type { Risk } from '#mesh/approvals/catalogue.ts';

export interface Verbs {
  readonly questions: readonly Question[];
  readonly orders: readonly Orderable[];
}

/**
 * The built-in queries and actions. A client-side action such as `push-file` is listed in place of the action that it
 * triggers.
 */
export const BUILT_IN: Verbs = {
  questions: QUESTIONS,
  orders: [...ACTIONS.filter((action) => !ERRANDS.some(({ operation }) => operation === action.operation)), ...ERRANDS],
};

export function named<Verb extends { readonly name: string }>(
  verbs: readonly Verb[],
  name: string | undefined,
): Verb | undefined {
  return verbs.find((verb) => verb.name === name);
}

export interface Signature {
  readonly name: string;
  readonly kind: 'question' | 'order';
  readonly summary: string;
  readonly input: string | null;
  readonly output: string;
  readonly needs: string;
  readonly risk: Risk;
  /** The name under which `robonet policy` lists the verb's operation; null if it needs no approval. */
  readonly approval: string | null;
}

/** Returns a description of each verb's input, output and risk, with queries before actions. */
export function signaturesOf({ questions, orders }: Verbs): readonly Signature[] {
  return [
    ...questions.map(({ name, summary, columns, needs }): Signature => {
      const output = columns.map((column) => `${column.name} (${column.unit})`).join(', ');
      return { name, kind: 'question', summary, input: null, output, needs, risk: 'none', approval: null };
    }),
    ...orders.map((order): Signature => {
      const { name, summary, needs, done, operation } = order;
      const input = order.input === null ? null : `${order.input.form}: ${order.input.text}`;
      return { name, kind: 'order', summary, input, output: done, needs, risk: riskOf(order), approval: operation };
    }),
  ];
}
