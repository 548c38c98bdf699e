/** Derives a plan's result from the nodes' answers, for a command or a schedule's notification. Pure. */
import { anomaliesOf, type Anomaly } from '#agent/features/work/queries/public/compare.ts';
import type { Outcome } from '#agent/features/work/queries/public/outcome.ts';
import type { Question } from '#agent/features/work/queries/public/question.ts';
import { cell } from '#agent/features/work/queries/public/values.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { findingsOf, type Found, rankRows, unknownOf, type Gathered, type Reason } from './findings.ts';
import { type Graph, stepOf } from './graph.ts';
import { BUILT_IN, named, type Verbs } from './verbs.ts';

type Answered = Extract<Outcome, { readonly kind: 'answered' }>;

/** A node that did not answer. */
export interface Absent {
  readonly aid: string;
  readonly name: string;
  readonly why: string;
}

export interface Conclusion {
  readonly answered: readonly { readonly question: string; readonly answers: readonly Answered[] }[];
  /** The matching nodes; null if the plan does not select any. */
  readonly found: readonly Found[] | null;
  /** Nodes that answered without the value that a condition or ranking needs. */
  readonly unknown: readonly Absent[];
  /** The anomalies found; null if the plan does not compare nodes. */
  readonly anomalies: readonly Anomaly[] | null;
  readonly failed: readonly Absent[];
  readonly silent: readonly Absent[];
}

export function concludeFrom(graph: Graph, gathered: Gathered, verbs = BUILT_IN): Conclusion {
  const rank = stepOf(graph, 'rank');
  const answered = [...gathered].map(([question, outcomes]) => ({
    question,
    answers: outcomes
      .filter((outcome) => outcome.kind === 'answered')
      .map((answer) =>
        rank?.of === 'rows' && rank.question === question ? { ...answer, rows: rankRows(answer.rows, rank) } : answer,
      ),
  }));
  const absent = (kind: 'failed' | 'silent'): readonly Absent[] => [
    ...new Map(
      [...gathered.values()]
        .flat()
        .flatMap((one) =>
          one.kind === kind ? [[one.aid, { aid: one.aid, name: one.name, why: one.why }] as const] : [],
        ),
    ).values(),
  ];
  return {
    answered,
    found:
      stepOf(graph, 'filter') === undefined && (rank === undefined || rank.of === 'rows')
        ? null
        : findingsOf(graph, gathered),
    unknown: unknownOf(graph, gathered),
    anomalies:
      stepOf(graph, 'synthesize')?.as === 'anomalies'
        ? answered.flatMap(({ question, answers }) => anomaliesOf(declared(question, verbs), answers))
        : null,
    failed: absent('failed'),
    silent: absent('silent'),
  };
}

/** Describes the value that made a node match, as in "temperature 83.2 °C" or "disk / used 97 %". */
export function reasonWords({ question, column, row }: Reason, verbs = BUILT_IN): string {
  const { columns } = declared(question, verbs);
  const subjects = columns
    .filter(({ isSubject, name }) => isSubject === true && name !== column)
    .map((subject) => cell(subject, row[subject.name] ?? null));
  const measured = columns.find(({ name }) => name === column);
  const value = measured === undefined ? '-' : cell(measured, row[column] ?? null);
  return [question, ...subjects, ...(column === question ? [] : [column]), value].join(' ');
}

function declared(name: string, { questions }: Verbs): Question {
  const question = named(questions, name);
  if (question === undefined) throw new Fault(ERROR_CODE.agentResponseUnreadable, `unknown query ${name}`);
  return question;
}
