/** Carries a graph out on what nodes have answered: who meets all conditions, who comes first, each with the values that speak for it. Pure. */
import type { Row } from '#agent/features/queries/declarations/question.ts';
import type { Outcome } from '#agent/features/queries/questions.ts';
import { type Condition, type Graph, stepOf } from './graph.ts';

/** A value that speaks for a node. */
export interface Reason {
  readonly question: string;
  readonly column: string;
  readonly row: Row;
}

/** A node that fits. */
export interface Found {
  readonly aid: string;
  readonly name: string;
  readonly reasons: readonly Reason[];
}

/** Answers by question. */
export type Gathered = ReadonlyMap<string, readonly Outcome[]>;

type Answered = Extract<Outcome, { readonly kind: 'answered' }>;

/** Nodes that fit, in the order of their rank or names; only where the graph asks which. */
export function findingsOf(graph: Graph, gathered: Gathered): readonly Found[] {
  const conditions = stepOf(graph, 'filter')?.conditions ?? [];
  const rank = stepOf(graph, 'rank');
  const answers = (question: string): readonly Answered[] => (gathered.get(question) ?? []).filter((outcome) => outcome.kind === 'answered');
  const [first] = stepOf(graph, 'scatter')?.questions ?? [];
  const everybody = first === undefined ? [] : answers(first);
  const fitting = everybody.flatMap(({ aid, name }): readonly Found[] => {
    const reasons = conditions.map((condition) =>
      reasonFor(
        condition,
        answers(condition.question).find((answer) => answer.aid === aid),
      ),
    );
    return reasons.every((reason) => reason !== undefined) ? [{ aid, name, reasons }] : [];
  });
  if (rank === undefined) return fitting;
  const sign = rank.order === 'top' ? -1 : 1;
  const ranked = fitting.flatMap((found) => {
    const rows = answers(rank.question).find(({ aid }) => aid === found.aid)?.rows ?? [];
    const [best] = rows.filter((row) => typeof row[rank.column] === 'number').sort((a, b) => sign * (Number(a[rank.column]) - Number(b[rank.column])));
    return best === undefined
      ? []
      : [{ ...found, reasons: [...found.reasons, { question: rank.question, column: rank.column, row: best }], value: Number(best[rank.column]) }];
  });
  return ranked
    .sort((a, b) => sign * (a.value - b.value))
    .slice(0, rank.count)
    .map(({ aid, name, reasons }) => ({ aid, name, reasons }));
}

function reasonFor({ question, column, is, value }: Condition, answer: Answered | undefined): Reason | undefined {
  const row = answer?.rows.find((candidate) => {
    const found = candidate[column];
    if (is === 'exists') return found !== null;
    if (typeof found !== 'number') return false;
    return is === '>=' ? found >= value : is === '<=' ? found <= value : is === '>' ? found > value : found < value;
  });
  return row === undefined ? undefined : { question, column, row };
}
