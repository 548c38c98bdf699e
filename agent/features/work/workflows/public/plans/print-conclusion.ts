/** Prints a plan's result as text or JSON. */
import { type Conclusion, reasonWords } from './conclusion.ts';
import type { Found } from './findings.ts';
import { type Graph, stepOf } from './graph.ts';
import { BUILT_IN, named, type Verbs } from './verbs.ts';
import { anomalyLines, answerLines } from '#agent/features/work/queries/public/answer-lines.ts';
import { reportMissing } from '#agent/cli/gathered.ts';
import type { ExitCode } from '#core/errors/exit-codes.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable, renderTable } from '#core/terminal/table.ts';

/** The result's fields in the JSON document. */
export function conclusionDocument(
  { answered, found, unknown, anomalies, failed, silent }: Conclusion,
  verbs = BUILT_IN,
): object {
  return {
    answers: answered.map(({ question, answers }) => ({
      question,
      answers: answers.map(({ aid, name, rows }) => ({ aid, name, rows })),
    })),
    ...(found === null
      ? {}
      : {
          nodes: found.map(({ aid, name, reasons }) => ({
            aid,
            name,
            values: reasons.map((reason) => reasonWords(reason, verbs)),
          })),
          unknown,
        }),
    ...(anomalies === null ? {} : { anomalies }),
    failed,
    silent,
  };
}

/** Prints the result as text, and returns the exit code. */
export function printConclusion(
  graph: Graph,
  { answered, found, anomalies, failed, silent }: Conclusion,
  { output }: VerbContext,
  verbs = BUILT_IN,
): ExitCode {
  const count = Math.max(0, ...answered.map(({ answers }) => answers.length));
  if (anomalies !== null) output.line(...anomalyLines(anomalies, count, output.palette.warn));
  else if (found !== null)
    output.line(...foundLines(found, count, stepOf(graph, 'synthesize')?.as === 'count', output.palette.dim, verbs));
  if (anomalies === null)
    for (const { question: name, answers } of answered) {
      const question = named(verbs.questions, name);
      // For "the memory of the hottest node": shows the matching nodes' answers to the queries that did not select them.
      const shown = answers.filter(
        ({ aid }) =>
          found?.some((node) => node.aid === aid && node.reasons.every((reason) => reason.question !== name)) ?? true,
      );
      if (question !== undefined && shown.length > 0) output.line(...answerLines(question, shown, output.palette.dim));
    }
  return reportMissing(output, count, failed, silent);
}

function foundLines(
  found: readonly Found[],
  count: number,
  isCount: boolean,
  dim: (text: string) => string,
  verbs: Verbs,
): readonly string[] {
  if (isCount || found.length === 0)
    return [
      `${String(found.length)} of ${String(count)} nodes${found.length === 0 ? '' : `: ${found.map(({ name }) => printable(name)).join(', ')}`}`,
    ];
  return renderTable(
    ['NODE', 'BECAUSE'],
    found.map(({ name, reasons }) => [printable(name), reasons.map((reason) => reasonWords(reason, verbs)).join('; ')]),
    dim,
  );
}
