/** Formats the values of answers. */
import { formatDuration } from '#core/terminal/duration.ts';
import { formatBytes } from '#core/terminal/size.ts';
import { printable } from '#core/terminal/table.ts';
import { SECOND } from '#core/time/time.ts';
import type { Column, Unit, Value } from './question.ts';

const FORMATS: Readonly<Record<Unit, (value: number) => string>> = {
  text: String,
  count: String,
  bytes: formatBytes,
  percent: (value) => `${String(value)} %`,
  celsius: (value) => `${String(value)} °C`,
  ms: (value) => `${String(value)} ms`,
  seconds: (value) => formatDuration(value * SECOND),
};

export function cell({ unit }: Pick<Column, 'unit'>, value: Value): string {
  if (value === null) return '-';
  return typeof value === 'number' ? FORMATS[unit](value) : printable(value);
}
