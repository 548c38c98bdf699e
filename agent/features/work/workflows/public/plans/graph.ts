/**
 * A plan: a short typed program. It holds names and needs, not the nodes that match now, so the same sentence has the same graph and id on
 * every node. Optional fields are absent when unused, which keeps the ids of earlier releases.
 */
import { createHash } from 'node:crypto';
import type { Comparison } from '#agent/features/work/queries/public/question.ts';
import { type Timing, timingWords, type Weekday } from './timing.ts';
import { BUILT_IN, named } from './verbs.ts';

/** A test on the rows of one query. It holds for a node if any row passes, or, with `rows`, if all or none do. */
export interface Condition {
  readonly question: string;
  readonly column: string;
  readonly is: Comparison;
  readonly value: number;
  /** Words that a row must also contain, by column name. */
  readonly match?: Readonly<Record<string, string>> | undefined;
  readonly rows?: 'all' | 'none' | undefined;
}

/** Selects the nodes that have one of the names in `on` (any name, if it is empty) and meet all `needs`. */
export interface Selector {
  readonly needs: readonly string[];
  readonly on: readonly string[];
}

/** The step that selects a plan's nodes. Resolve it with `selectNodes` or `selectorOf` (select.ts). */
export interface QueryStep extends Selector {
  readonly kind: 'query';
  readonly except?: readonly string[] | undefined;
  /** Needs that a node must not have. */
  readonly without?: readonly string[] | undefined;
  readonly anyOf?: readonly Selector[] | undefined;
}

/**
 * One alternative of a filter. It matches the nodes that have one of the names in `on` (any name, if it is empty) and
 * meet all `conditions`.
 */
export interface Alternative {
  readonly on: readonly string[];
  readonly conditions: readonly Condition[];
}

/** A step that delays the plan until one time in the future: after some minutes, or at the next `HH:MM`. */
export type WaitStep = { readonly kind: 'wait' } & (
  | { readonly minutes: number }
  | { readonly day: 'next' | 'today' | 'tomorrow' | Weekday; readonly at: string }
);

export type Step =
  /** Runs the following steps at these times. */
  | { readonly kind: 'schedule'; readonly timing: Timing }
  | WaitStep
  | QueryStep
  | { readonly kind: 'scatter'; readonly questions: readonly string[] }
  | { readonly kind: 'gather' }
  | {
      readonly kind: 'filter';
      readonly conditions: readonly Condition[];
      readonly anyOf?: readonly Alternative[] | undefined;
    }
  /**
   * Keeps the `count` nodes with the highest or lowest value in a column. With `of: 'rows'`, it ranks the rows of each
   * node instead.
   */
  | {
      readonly kind: 'rank';
      readonly question: string;
      readonly column: string;
      readonly order: 'top' | 'bottom';
      readonly count: number;
      readonly of?: 'rows' | undefined;
    }
  | { readonly kind: 'synthesize'; readonly as: 'table' | 'count' | 'anomalies' | 'presence' }
  /** Runs an action on the remaining nodes, after a person's confirmation and any approval that the action needs. */
  | { readonly kind: 'act'; readonly action: string; readonly words: readonly string[] }
  /** Calls an API method that a feature's vocabulary names. */
  | { readonly kind: 'call'; readonly method: string; readonly input: unknown }
  /**
   * Notifies the user if a node failed or did not respond (`failed`), if there is an anomaly (`odd`), or if any
   * remaining node meets the conditions (`any`).
   */
  | { readonly kind: 'tell'; readonly if: 'failed' | 'odd' | 'any'; readonly conditions: readonly Condition[] };

export type Graph = readonly Step[];

/** The steps that a schedule can hold. */
export type StoredGraph = readonly Exclude<Step, { readonly kind: 'wait' | 'call' }>[];

/** Returns a plan's id: 16 hexadecimal digits, the same for equal plans. */
export function graphId(graph: Graph): string {
  return createHash('sha256').update(JSON.stringify(graph)).digest('hex').slice(0, 16);
}

/** Describes a `call` step, as in "workflows start (name: backup)". */
export function callWords({ method, input }: Extract<Step, { readonly kind: 'call' }>): string {
  const values = Object.entries(input ?? {})
    .filter(([, value]) => value !== undefined)
    .map(([name, value]) => `${name}: ${typeof value === 'string' ? value : JSON.stringify(value)}`);
  return `${method.replace('.', ' ')}${values.length === 0 ? '' : ` (${values.join(', ')})`}`;
}

export function stepOf<Kind extends Step['kind']>(
  graph: Graph,
  kind: Kind,
): Extract<Step, { readonly kind: Kind }> | undefined {
  return graph.find((step): step is Extract<Step, { readonly kind: Kind }> => step.kind === kind);
}

export function stepsOf<Kind extends Step['kind']>(
  graph: Graph,
  kind: Kind,
): readonly Extract<Step, { readonly kind: Kind }>[] {
  return graph.filter((step): step is Extract<Step, { readonly kind: Kind }> => step.kind === kind);
}

/**
 * Splits a plan into the stages that run one after the other. Each stage is a `call` or begins with its own `query`;
 * the first stage also keeps the steps before that.
 */
export function stagesOf(graph: Graph): readonly Graph[] {
  const starts = [0, ...graph.flatMap(({ kind }, at) => (kind === 'query' || kind === 'call' ? [at] : [])).slice(1)];
  return starts.map((start, at) => graph.slice(start, starts[at + 1]));
}

/** Every condition of a stage's filter. */
export function conditionsOf(graph: Graph): readonly Condition[] {
  const { conditions = [], anyOf = [] } = stepOf(graph, 'filter') ?? {};
  return [...conditions, ...anyOf.flatMap((alternative) => alternative.conditions)];
}

/** A step as the preview shows it. */
export function stepWords(step: Step): string {
  switch (step.kind) {
    case 'schedule':
      return `schedule    ${timingWords(step.timing)}`;
    case 'wait':
      return `wait        ${waitWords(step)}`;
    case 'query':
      return `query       ${queryWords(step)}`;
    case 'call':
      return `call        ${callWords(step)}`;
    case 'scatter':
      return `scatter     ask each: ${step.questions.join(', ')} (reads only)`;
    case 'gather':
      return 'gather      responses, and nodes that did not respond';
    case 'filter':
      return `filter      ${[conditionWords(step.conditions), (step.anyOf ?? []).map(alternativeWords).join(' or ')].filter(Boolean).join(', and ')}`;
    case 'rank':
      return `rank        ${step.order} ${String(step.count)}${step.of === undefined ? '' : ' rows of each node'} by ${step.question}: ${step.column}`;
    case 'synthesize':
      return `synthesize  ${step.as}`;
    case 'act':
      return `act         ${[step.action, ...step.words].join(' ')} on these${named(BUILT_IN.orders, step.action)?.operation === null ? ' (unprivileged)' : ', one at a time (needs approval)'}`;
    case 'tell':
      return `tell        ${TOLD[step.if]}${step.conditions.length > 0 ? `: ${conditionWords(step.conditions)}` : ''}`;
  }
}

const TOLD = {
  failed: 'if a node fails or does not respond',
  odd: 'if a node differs from the others',
  any: 'if any node matches',
} as const;

/** Describes the time of a `wait` step, as in "in 10 minutes" or "tomorrow at 06:00". */
export function waitWords(step: WaitStep): string {
  if ('minutes' in step) return `in ${String(step.minutes)} minute${step.minutes === 1 ? '' : 's'}`;
  return `${step.day === 'next' ? '' : `${step.day} `}at ${step.at}`;
}

function queryWords({ anyOf, except, without, ...selector }: QueryStep): string {
  const selectorWords = ({ on, needs }: Selector): string =>
    `${on.length > 0 ? on.join(', ') : 'all nodes'}${needs.length > 0 ? ` with ${needs.join(', ')}` : ''}`;
  const isEmpty = selector.on.length + selector.needs.length === 0;
  return [
    ...(anyOf === undefined
      ? [selectorWords(selector)]
      : [...(isEmpty ? [] : [`${selectorWords(selector)}, among`]), anyOf.map(selectorWords).join(' or ')]),
    ...(without === undefined ? [] : [`without ${without.join(', ')}`]),
    ...(except === undefined ? [] : [`except ${except.join(', ')}`]),
  ].join(' ');
}

function alternativeWords({ on, conditions }: Alternative): string {
  return `(${[on.join(', '), conditionWords(conditions)].filter(Boolean).join(' if ')})`;
}

function conditionWords(conditions: readonly Condition[]): string {
  return conditions
    .map(({ question, column, is, value, match, rows }) => {
      const matched =
        match === undefined
          ? ''
          : ` with ${Object.entries(match)
              .map((pair) => pair.join(' '))
              .join(', ')}`;
      if (is === 'exists')
        return `${rows === 'none' ? 'no' : 'any'} ${match === undefined ? column : `row of ${question}`}${matched}`;
      return `${question}: ${rows === undefined ? '' : `${rows} `}${column} ${is} ${String(value)}${matched}`;
    })
    .join(' and ');
}
