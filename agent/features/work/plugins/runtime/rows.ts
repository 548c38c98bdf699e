/** The result of a plugin's query, as rows and as metrics. */
import type { Row } from '#agent/features/work/queries/public/question.ts';
import type { Sample } from '#agent/platform/feature.ts';
import { PLUGIN_LIMITS as LIMITS } from '../model/limits.ts';
import type { Manifest, Query } from '../model/manifest.ts';

/** Validates a query's result and returns it as rows with only the declared columns. A single object is one row. */
export function rowsOf({ columns }: Query, result: unknown): Row[] {
  const rows: readonly unknown[] = Array.isArray(result) ? result.slice(0, LIMITS.rowsMax) : [result];
  return rows.map((row) => {
    if (typeof row !== 'object' || row === null) throw new Error('a query must return an object or a list of objects');
    const cells = Object.entries(columns).map(([column, unit]): [string, Row[string]] => {
      const value: unknown = (row as Record<string, unknown>)[column] ?? null;
      if (value === null || (unit !== 'text' && typeof value === 'number')) return [column, value];
      if (unit === 'text' && typeof value === 'string') return [column, value.slice(0, LIMITS.valueCharactersMax)];
      throw new Error(`the column ${column} must be ${unit === 'text' ? 'a string' : 'a number'} or null`);
    });
    return Object.fromEntries(cells);
  });
}

function metricName(query: string, column: string, unit: string): string {
  const suffix = { ms: '_seconds', count: '' }[unit] ?? `_${unit}`;
  return `robonet_plugin_${query.replaceAll('-', '_')}_${column}${`_${column}`.endsWith(suffix) ? '' : suffix}`;
}

export function metricNamesOf({ queries }: Manifest): readonly string[] {
  return Object.entries(queries).flatMap(([name, { columns, metrics }]) =>
    Object.entries(columns).flatMap(([column, unit]) =>
      metrics && unit !== 'text' ? metricName(name, column, unit) : [],
    ),
  );
}

/**
 * Returns a message that names the first row without any number, as from a sensor that gave no reading. Returns
 * undefined if there is no such row.
 */
export function missingValue({ columns }: Query, rows: readonly Row[]): string | undefined {
  const names = Object.keys(columns);
  const subject = names.find((column) => columns[column] === 'text');
  const numeric = names.filter((column) => columns[column] !== 'text');
  const empty =
    numeric.length === 0 ? undefined : rows.find((row) => !numeric.some((column) => Number.isFinite(row[column])));
  return empty && `${subject === undefined ? 'a row' : String(empty[subject])} has no value`;
}

/**
 * Converts a query's rows into one gauge for each numeric column, labelled with the first text column. Milliseconds
 * become seconds, the unit of Prometheus.
 */
export function samplesOf(
  plugin: string,
  name: string,
  { columns, summary }: Query,
  rows: readonly Row[],
): readonly Sample[] {
  const subject = Object.keys(columns).find((column) => columns[column] === 'text');
  const distinct = new Map(rows.map((row) => [subject === undefined ? '' : String(row[subject]), row]));
  return Object.entries(columns).flatMap(([column, unit]) => {
    const metric = metricName(name, column, unit);
    return [...distinct].flatMap(([label, { [column]: value }]): Sample[] => {
      if (typeof value !== 'number') return [];
      const labels = { plugin, ...(subject === undefined ? {} : { [subject]: label }) };
      return [
        {
          name: metric,
          help: `${column} of the query ${name}. ${summary}`.trim(),
          type: 'gauge',
          value: unit === 'ms' ? value / 1_000 : value,
          labels,
        },
      ];
    });
  });
}
