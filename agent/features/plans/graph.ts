/**
 * What a sentence means: a small typed program of steps, of which only one, `act`, may do something. Names and needs stand in it, not the nodes that happen to fit now, so that the same sentence gives the same
 * graph, with the same number, on every node. Pure but for the hash.
 */
import { createHash } from 'node:crypto';
import type { Comparison } from '#agent/features/queries/declarations/question.ts';
import { type Timing, timingWords } from '#agent/features/plans/timing.ts';
import { BUILT_IN, named } from '#agent/features/plans/verbs.ts';

/** A value that nodes are chosen by. */
export interface Condition {
  readonly question: string;
  readonly column: string;
  readonly is: Comparison;
  readonly value: number;
}

export type Step =
  /** All that follows happens at these times. */
  | { readonly kind: 'schedule'; readonly timing: Timing }
  | { readonly kind: 'query'; readonly needs: readonly string[]; readonly on: readonly string[] }
  | { readonly kind: 'scatter'; readonly questions: readonly string[] }
  | { readonly kind: 'gather' }
  | { readonly kind: 'filter'; readonly conditions: readonly Condition[] }
  | { readonly kind: 'rank'; readonly question: string; readonly column: string; readonly order: 'top' | 'bottom'; readonly count: number }
  | { readonly kind: 'synthesize'; readonly as: 'table' | 'count' | 'anomalies' }
  /** On the nodes that are left; a person confirms it, and where its verb says so the mesh approves it. */
  | { readonly kind: 'act'; readonly action: string; readonly words: readonly string[] }
  /** A person is told where a node failed or was silent, where something is odd, or where any node that is left meets the conditions. */
  | { readonly kind: 'tell'; readonly if: 'failed' | 'odd' | 'any'; readonly conditions: readonly Condition[] };

export type Graph = readonly Step[];

/** 16 hexadecimal digits; the same for the same graph. */
export function graphId(graph: Graph): string {
  return createHash('sha256').update(JSON.stringify(graph)).digest('hex').slice(0, 16);
}

/** The step of this kind. */
export function stepOf<Kind extends Step['kind']>(graph: Graph, kind: Kind): Extract<Step, { readonly kind: Kind }> | undefined {
  return graph.find((step): step is Extract<Step, { readonly kind: Kind }> => step.kind === kind);
}

/** A step for people. */
export function stepWords(step: Step): string {
  switch (step.kind) {
    case 'schedule':
      return `schedule    ${timingWords(step.timing)}`;
    case 'query':
      return `query       ${step.on.length > 0 ? step.on.join(', ') : 'all nodes'}${step.needs.length > 0 ? ` with ${step.needs.join(', ')}` : ''}`;
    case 'scatter':
      return `scatter     ask each: ${step.questions.join(', ')} (reads only)`;
    case 'gather':
      return 'gather      answers, and who is silent';
    case 'filter':
      return `filter      ${conditionWords(step.conditions)}`;
    case 'rank':
      return `rank        ${step.order} ${String(step.count)} by ${step.question}: ${step.column}`;
    case 'synthesize':
      return `synthesize  ${step.as}`;
    case 'act':
      return `act         ${[step.action, ...step.words].join(' ')} on these${named(BUILT_IN.orders, step.action)?.operation === null ? ' (without rights there)' : ', one after the other (with the approval of the mesh)'}`;
    case 'tell':
      return `tell        ${TOLD[step.if]}${step.conditions.length > 0 ? `: ${conditionWords(step.conditions)}` : ''}`;
  }
}

const TOLD = { failed: 'if a node fails or is silent', odd: 'if anything sets a node apart', any: 'if any node is like that' } as const;

function conditionWords(conditions: readonly Condition[]): string {
  return conditions
    .map(({ question, column, is, value }) => (is === 'exists' ? `any ${column}` : `${question}: ${column} ${is} ${String(value)}`))
    .join(' and ');
}
