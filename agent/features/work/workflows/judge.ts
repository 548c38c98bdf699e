/** Summarizes the answers to a query in one line, and decides whether its alert condition is met. Pure. */
import { concludeFrom, reasonWords } from './public/plans/conclusion.ts';
import { COMPARED_MIN, lacksPeers } from '#agent/features/work/queries/public/compare.ts';
import { findingsOf, type Found, type Gathered } from './public/plans/findings.ts';
import { type Graph, type Step, stepOf } from './public/plans/graph.ts';
import { SCHEDULE_LIMITS as LIMITS } from './public/plans/limits.ts';
import { BUILT_IN, type Verbs } from './public/plans/verbs.ts';
import type { RunEnd } from './schedule.ts';

/** The output of a `query` step. */
export interface QueryOutput {
  /** The names of the nodes that answered and match the query's conditions. */
  readonly nodes: readonly string[];
  readonly unreachable: readonly { readonly name: string; readonly why: string }[];
  readonly summary: string;
  readonly alert: boolean;
  /** The nodes that `summary` is about. */
  readonly concerns: readonly string[];
}

export function judge(steps: Graph, gathered: Gathered, verbs = BUILT_IN): RunEnd {
  const { answered, found, anomalies, failed, silent } = concludeFrom(steps, gathered, verbs);
  const tell = stepOf(steps, 'tell');
  const absent = [...failed, ...silent];
  const count = Math.max(0, ...answered.map(({ answers }) => answers.length));
  if (tell?.if === 'failed' && absent.length > 0) return ended('told', absentWords(absent), absent);
  // Without any answer, it is unknown whether the alert condition is met.
  if (count === 0) return ended('failed', `no node responded: ${absentWords(absent)}`, absent);
  const more = absent.length === 0 ? '' : `; no answer from ${absentWords(absent)}`;
  if (anomalies !== null && lacksPeers(stepOf(steps, 'scatter')?.questions ?? [], count))
    return ended(
      'failed',
      `only ${String(count)} responded; finding anomalies needs at least ${String(COMPARED_MIN)} nodes${more}`,
      absent,
    );
  if (anomalies !== null && anomalies.length > 0)
    return ended(
      tell?.if === 'odd' ? 'told' : 'well',
      `${anomalies.map(({ name, text }) => `${name}: ${text}`).join('; ')}${more}`,
      anomalies,
    );
  if (tell?.if === 'any') {
    const held = findingsOf(withConditions(steps, tell), gathered);
    if (held.length > 0) return ended('told', `${foundWords(held, verbs)}${more}`, held);
  }
  if (found !== null)
    return ended(
      'well',
      `${String(found.length)} of ${String(count)} nodes${found.length === 0 ? '' : `: ${foundWords(found, verbs)}`}${more}`,
      found,
    );
  return ended(
    'well',
    `${String(count)} node${count === 1 ? '' : 's'} answered${anomalies === null ? '' : ', no anomalies'}${more}`,
    absent,
  );
}

/**
 * Returns the plan with the `tell` step's conditions added to its filter, so that they apply only to the nodes that
 * pass the filter.
 */
function withConditions(steps: Graph, { conditions }: Extract<Step, { readonly kind: 'tell' }>): Graph {
  if (conditions.length === 0) return steps;
  const filter: Step = {
    ...stepOf(steps, 'filter'),
    kind: 'filter',
    conditions: [...(stepOf(steps, 'filter')?.conditions ?? []), ...conditions],
  };
  return [...steps.filter(({ kind }) => kind !== 'filter'), filter];
}

function foundWords(found: readonly Found[], verbs: Verbs): string {
  return found
    .map(
      ({ name, reasons }) =>
        `${name}${reasons.length === 0 ? '' : ` (${reasons.map((reason) => reasonWords(reason, verbs)).join('; ')})`}`,
    )
    .join(', ');
}

/** Lists the nodes that did not answer, as in "shed (offline), attic (no answer within 5 s)". */
export function absentWords(absent: readonly { readonly name: string; readonly why: string }[]): string {
  return absent.map(({ name, why }) => `${name} (${why})`).join(', ');
}

/** Returns the result of a run, with its text truncated to the stored limit. */
export function ended(state: RunEnd['state'], text: string, about: readonly { readonly name: string }[] = []): RunEnd {
  const nodes = [...new Set(about.map(({ name }) => name))].sort();
  return {
    state,
    text: text.length > LIMITS.textCharactersMax ? `${text.slice(0, LIMITS.textCharactersMax - 1)}…` : text,
    nodes,
  };
}
