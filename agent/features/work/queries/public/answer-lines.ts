import { type Anomaly, type Answered, COMPARED_MIN, groupsOf } from './compare.ts';
import type { Question } from './question.ts';
import { cell } from './values.ts';
import { someNames } from '#agent/cli/gathered.ts';
import { printable, renderTable } from '#core/terminal/table.ts';

/**
 * Returns one line for each anomaly, or a line saying that there are none. Adds a note if too few nodes responded for a
 * comparison.
 */
export function anomalyLines(
  anomalies: readonly Anomaly[],
  count: number,
  paint: (text: string) => string,
): readonly string[] {
  const lines = anomalies.map(({ name, text }) => `${paint(printable(name))}: ${printable(text)}`);
  if (count < COMPARED_MIN)
    return [...lines, `only ${String(count)} responded; comparing nodes needs at least ${String(COMPARED_MIN)} nodes`];
  return lines.length === 0 ? [`no anomalies among ${String(count)} nodes`] : lines;
}

/** Merges equal answers into one row, or prints a matrix if each node reports a value per peer. */
export function answerLines(
  question: Question,
  answers: readonly Answered[],
  dim: (text: string) => string,
  keepsOrder = false,
): readonly string[] {
  const { matrix } = question;
  if (matrix !== undefined && answers.length > 1) return matrixLines(question, matrix, answers, dim);
  const groups = keepsOrder ? answers.map(({ name, rows }) => ({ names: [name], rows })) : groupsOf(question, answers);
  const rows = groups.flatMap(({ names, rows: group }) => {
    const cells = group.map((row) => question.columns.map((column) => cell(column, row[column.name] ?? null)));
    const shown = cells.length === 0 ? [question.columns.map(() => '-')] : cells;
    return shown.map((row, place) => [place === 0 ? someNames(names) : '', ...row]);
  });
  return renderTable(['NODES', ...question.columns.map(({ name }) => name.toUpperCase())], rows, dim);
}

/** The most columns of a matrix that are shown side by side; the rest continue in further tables. */
const MATRIX_COLUMNS = 10;

function matrixLines(
  { columns }: Question,
  { by, value }: NonNullable<Question['matrix']>,
  answers: readonly Answered[],
  dim: (text: string) => string,
): readonly string[] {
  const column = columns.find(({ name }) => name === value) ?? { unit: 'text' };
  const tables = answers.map(({ name, rows }) => ({
    name,
    cells: new Map(rows.map((row) => [String(row[by]), cell(column, row[value] ?? null)])),
  }));
  const across = [...new Set(tables.flatMap(({ cells }) => [...cells.keys()]))].sort();
  const pieces = Array.from({ length: Math.ceil(across.length / MATRIX_COLUMNS) }, (_, at) =>
    across.slice(at * MATRIX_COLUMNS, (at + 1) * MATRIX_COLUMNS),
  );
  return pieces.flatMap((names, at) => [
    ...(at === 0 ? [] : ['']),
    ...renderTable(
      [
        { heading: `FROM \\ ${by.toUpperCase()}` },
        ...names.map((name) => ({ heading: printable(name), align: 'right' as const })),
      ],
      tables.map(({ name, cells }) => [printable(name), ...names.map((other) => cells.get(other) ?? '')]),
      dim,
    ),
  ]);
}
