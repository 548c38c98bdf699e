/** Applies a plan's filter and ranking to the nodes' answers. Logic is three-valued: missing data is unknown, never false. Pure. */
import type { Row } from '#agent/features/work/queries/public/question.ts';
import type { Outcome } from '#agent/features/work/queries/public/outcome.ts';
import { type Condition, conditionsOf, type Graph, type Step, stepOf } from './graph.ts';

/** The value that made a node match. */
export interface Reason {
  readonly question: string;
  readonly column: string;
  readonly row: Row;
}

/** A node that matches a plan's filter and ranking, with the values that made it match. */
export interface Found {
  readonly aid: string;
  readonly name: string;
  readonly reasons: readonly Reason[];
}

/** Each node's outcome, by the name of the query. */
export type Gathered = ReadonlyMap<string, readonly Outcome[]>;

type Answered = Extract<Outcome, { readonly kind: 'answered' }>;
type Rank = Extract<Step, { readonly kind: 'rank' }>;
/**
 * The three-valued result of a condition for one node. If the condition is true, the result is the list of values that
 * made it true.
 */
type Verdict = readonly Reason[] | 'false' | 'unknown';

/** The matching nodes, by rank or name. */
export function findingsOf(graph: Graph, gathered: Gathered): readonly Found[] {
  const matching = verdictsOf(graph, gathered).flatMap(({ aid, name, verdict }) =>
    typeof verdict === 'string' ? [] : [{ aid, name, reasons: verdict }],
  );
  const rank = stepOf(graph, 'rank');
  if (rank === undefined || rank.of === 'rows') return matching;
  const valueOf = ({ reasons }: Found): number => Number(reasons.at(-1)?.row[rank.column]);
  return matching.sort((a, b) => (rank.order === 'top' ? -1 : 1) * (valueOf(a) - valueOf(b))).slice(0, rank.count);
}

/** Nodes that answered every query, but without a value that decides whether they match. */
export function unknownOf(
  graph: Graph,
  gathered: Gathered,
): readonly { readonly aid: string; readonly name: string; readonly why: string }[] {
  return verdictsOf(graph, gathered)
    .filter(
      ({ aid, verdict }) =>
        verdict === 'unknown' &&
        [...gathered.keys()].every((question) => answerOf(gathered, question, aid) !== undefined),
    )
    .map(({ aid, name }) => ({ aid, name, why: `no value for ${missingValuesOf(graph, gathered, aid).join(' or ')}` }));
}

/** The queries for which a node gave no value that the filter or ranking can use. */
export function missingValuesOf(graph: Graph, gathered: Gathered, aid: string): readonly string[] {
  const used = [...conditionsOf(graph), ...graph.filter((step) => step.kind === 'rank')];
  const missing = used.filter((step) => {
    const answer = answerOf(gathered, step.question, aid);
    return 'is' in step ? verdictOf(step, answer) === 'unknown' : rankRows(answer?.rows ?? [], step).length === 0;
  });
  return [...new Set(missing.map(({ question }) => question))];
}

export function rankRows(
  rows: readonly Row[],
  { column, order, count }: Pick<Rank, 'column' | 'order' | 'count'>,
): readonly Row[] {
  return rows
    .filter((row) => typeof row[column] === 'number')
    .sort((a, b) => (order === 'top' ? -1 : 1) * (Number(a[column]) - Number(b[column])))
    .slice(0, count);
}

/** Returns whether a row meets a condition, or undefined if the row lacks a value that the condition needs. */
export function rowPasses(row: Row, { column, is, value, match = {} }: Condition): boolean | undefined {
  const matches = Object.entries(match).map(([name, word]) =>
    row[name] == null ? undefined : containsWords(String(row[name]), word),
  );
  if (matches.includes(false)) return false;
  const found = row[column];
  if (found == null || matches.includes(undefined)) return undefined;
  if (is === 'exists') return true;
  return typeof found === 'number'
    ? { '>=': found >= value, '<=': found <= value, '>': found > value, '<': found < value, '=': found === value }[is]
    : undefined;
}

/**
 * Returns whether `text` contains `words` as whole words, ignoring case. A version also matches its longer forms: "6.1"
 * is in "6.1.21-v8", but not in "6.12".
 */
function containsWords(text: string, words: string): boolean {
  const spaced = ` ${text.toLowerCase().replaceAll(/[\s,()]+/g, ' ')} `;
  const wanted = ` ${words.toLowerCase()}`;
  return (/^\d/.test(words) ? [' ', '.', '-', '+'] : [' ']).some((end) => spaced.includes(`${wanted}${end}`));
}

function answerOf(gathered: Gathered, question: string, aid: string): Answered | undefined {
  return gathered
    .get(question)
    ?.find((outcome): outcome is Answered => outcome.kind === 'answered' && outcome.aid === aid);
}

/**
 * Evaluates a plan's filter for each node that answered. If the plan ranks nodes, a node's last reason is the value
 * that it is ranked by.
 */
function verdictsOf(
  graph: Graph,
  gathered: Gathered,
): readonly { readonly aid: string; readonly name: string; readonly verdict: Verdict }[] {
  const { conditions = [], anyOf } = stepOf(graph, 'filter') ?? {};
  const rank = stepOf(graph, 'rank');
  const nodes = new Map(
    [...gathered.values()].flat().flatMap(({ kind, aid, name }) => (kind === 'answered' ? [[aid, name] as const] : [])),
  );
  return [...nodes].map(([aid, name]) => {
    const test = (condition: Condition): Verdict => verdictOf(condition, answerOf(gathered, condition.question, aid));
    const verdicts = conditions.map(test);
    if (anyOf !== undefined)
      verdicts.push(
        anyHolds(
          anyOf.map((one) =>
            one.on.length === 0 || one.on.includes(name) ? allHold(one.conditions.map(test)) : 'false',
          ),
        ),
      );
    if (rank !== undefined && rank.of === undefined) {
      const [row] = rankRows(answerOf(gathered, rank.question, aid)?.rows ?? [], rank);
      verdicts.push(row === undefined ? 'unknown' : [{ question: rank.question, column: rank.column, row }]);
    }
    return { aid, name, verdict: allHold(verdicts) };
  });
}

function allHold(verdicts: readonly Verdict[]): Verdict {
  if (verdicts.includes('false')) return 'false';
  return verdicts.includes('unknown') ? 'unknown' : verdicts.filter((verdict) => typeof verdict !== 'string').flat();
}

function anyHolds(verdicts: readonly Verdict[]): Verdict {
  const holding = verdicts.filter((verdict) => typeof verdict !== 'string');
  if (holding.length > 0) return holding.flat();
  return verdicts.includes('unknown') ? 'unknown' : 'false';
}

function verdictOf(condition: Condition, answer: Answered | undefined): Verdict {
  if (answer === undefined) return 'unknown';
  const { question, column, is, rows: quantifier } = condition;
  const results = answer.rows.map((row) => rowPasses(row, condition));
  const reasonAt = (at: number): readonly Reason[] =>
    answer.rows.slice(at, at + 1).map((row) => ({ question, column, row }));
  const decisive = results.indexOf(quantifier !== 'all');
  if (decisive >= 0) return quantifier === undefined ? reasonAt(decisive) : 'false';
  // An answer without rows has no value to compare, but it does decide an `exists` condition.
  if (results.includes(undefined) || answer.left > 0 || (results.length === 0 && is !== 'exists')) return 'unknown';
  return quantifier === undefined ? 'false' : quantifier === 'all' ? reasonAt(0) : [];
}
