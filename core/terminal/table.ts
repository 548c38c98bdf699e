/**
 * Plain aligned columns: no boxes, stable, easy to grep, correct for wide and coloured characters. Rows are never
 * dropped; the last column may be long, the terminal wraps it.
 */
import stringWidth from 'fast-string-width';

/** One column: its heading and on which side its cells are padded. */
export interface Column {
  readonly heading: string;
  readonly align?: 'left' | 'right';
}

const GAP = '  ';

/**
 * Replaces control characters and bidirectional marks with U+FFFD. Text may come from the network, and such characters
 * would let it rewrite the screen.
 */
export function printable(text: string): string {
  return text.replace(/[\u0000-\u001f\u007f-\u009f\u200e\u200f\u202a-\u202e\u2066-\u2069]/gu, '\ufffd');
}

export function visibleWidth(text: string): number {
  return stringWidth(text);
}

/** `text` padded with blanks to a visible width. */
export function pad(text: string, width: number, align: 'left' | 'right' = 'left'): string {
  const blanks = ' '.repeat(Math.max(0, width - stringWidth(text)));
  return align === 'left' ? text + blanks : blanks + text;
}

/**
 * Returns the lines of an aligned table, starting with the headings, even if there are no rows. `heading` styles that
 * first line.
 */
export function renderTable(
  headings: readonly (Column | string)[],
  rows: readonly (readonly string[])[],
  heading: (text: string) => string = (text) => text,
): readonly string[] {
  const columns = headings.map((each): Column => (typeof each === 'string' ? { heading: each } : each));
  const widths = columns.map((column, index) =>
    rows.reduce((width, row) => Math.max(width, stringWidth(row[index] ?? '')), stringWidth(column.heading)),
  );
  const line = (cells: readonly string[]): string =>
    columns
      .map((column, index) => pad(cells[index] ?? '', widths[index] ?? 0, column.align))
      .join(GAP)
      .trimEnd();
  return [heading(line(columns.map((column) => column.heading))), ...rows.map(line)];
}

/** Lines of "name  value" pairs with the values aligned. */
export function renderPairs(
  pairs: readonly (readonly [name: string, value: string])[],
  indent = '',
): readonly string[] {
  const width = Math.max(0, ...pairs.map(([name]) => stringWidth(name)));
  return pairs.map(([name, value]) => `${indent}${pad(name, width)}${GAP}${value}`.trimEnd());
}
