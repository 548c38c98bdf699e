/** `robonet metrics`. */
import { clientFor } from '#agent/cli/connection.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { Output } from '#core/node/command-line/output.ts';
import { formatTimestamp } from '#core/node/command-line/timestamp.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { formatDuration } from '#core/terminal/duration.ts';
import { formatBytes } from '#core/terminal/size.ts';
import { pad, printable, renderTable } from '#core/terminal/table.ts';
import { HOUR, MINUTE } from '#core/time/time.ts';
import {
  describeMetric,
  formatValue,
  isPluginMetric,
  isSeriesOf,
  METRIC_NAMES,
  type SeriesName,
} from './public/catalog.ts';
import { drawBars, NO_DATA } from './chart.ts';
import type { History } from './contract.ts';
import { METRICS_LIMITS as LIMITS } from './limits.ts';

/** The terminal columns that are reserved for the text beside a chart. */
const MARGIN = 42;
const CHART_LINES = 8;
const GAPS_SHOWN = 5;

export async function showMetrics(invocation: Invocation, context: VerbContext): Promise<undefined> {
  const { output, signal } = context;
  const client = clientFor(invocation);
  const node = invocation.argument(0);
  if (invocation.flag('cost')) return showCost(invocation, context);
  if (invocation.flag('prometheus')) {
    const { text } = await client.call('metrics.prometheus', { node }, { signal });
    output.document('metrics-prometheus', { text });
    output.line(...text.trimEnd().split('\n').map(printable));
    return undefined;
  }
  const sinceMs = invocation.number('since') ?? HOUR;
  if (sinceMs < MINUTE || sinceMs > LIMITS.rollupsKeptMs)
    throw new Fault(ERROR_CODE.invalidCommandLine, '--since must be between 1m and 30d', {
      next: 'For longer retention, scrape the nodes with Prometheus.',
    });
  const chosen = invocation.texts('metric').map(metricNamed);
  const points = output.json ? 360 : Math.min(360, Math.max(20, output.columns - MARGIN));
  const history = await client.call('metrics.history', { node, sinceMs, points }, { signal });
  const known = [
    ...METRIC_NAMES.filter((name) => name in history.series),
    ...Object.keys(history.series).filter(isPluginMetric),
  ];
  const names =
    chosen.length > 0 ? chosen.flatMap((metric) => known.filter((name) => isSeriesOf(name, metric))) : known;
  output.document('metrics', {
    ...history,
    series: Object.fromEntries(names.map((name) => [name, history.series[name]])),
  });
  const heading = `${printable(history.name)}, last ${formatDuration(sinceMs)}`;
  if (names.length === 0) {
    output.line(
      `${heading}: no samples${chosen.length > 0 ? ` of ${chosen.join(', ')}` : ''}. A node takes one every 10 seconds, if it has the sensor.`,
    );
    return undefined;
  }
  output.line(
    `${heading}, ${formatDuration(history.stepMs)} per column, from ${history.sources.map(printable).join(', ')}`,
    '',
  );
  output.line(
    ...(chosen.length > 0 ? names.flatMap((name) => largeChart(history, name)) : overview(history, names, output)),
  );
  for (const { from, to } of history.gaps.slice(-GAPS_SHOWN))
    output.line(
      `${NO_DATA} no data ${to === null ? `since ${formatTimestamp(from)}` : `from ${formatTimestamp(from)} to ${formatTimestamp(to)}`}`,
    );
  return undefined;
}

function metricNamed(text: string): SeriesName {
  if (isPluginMetric(text)) return text;
  const name = METRIC_NAMES.find((each) => each === text.toLowerCase().replaceAll('-', '_'));
  if (name === undefined)
    throw new Fault(ERROR_CODE.invalidCommandLine, `there is no metric '${text}'`, {
      next: `Use one of ${METRIC_NAMES.join(', ')}, or a plugin's metric as \`robonet metrics\` lists it.`,
    });
  return name;
}

function seriesOf(
  { series }: History,
  name: SeriesName,
): { values: readonly (number | null)[]; last: number | undefined; max: number; top: number } {
  const values = series[name] ?? [];
  const known = values.filter((value) => value !== null);
  const max = Math.max(...known);
  return { values, last: known.at(-1), max, top: describeMetric(name).unit === 'percent' ? Math.max(100, max) : max };
}

function overview(history: History, names: readonly SeriesName[], output: Output): readonly string[] {
  const rows = names.map((name) => {
    const { values, last, max, top } = seriesOf(history, name);
    return [printable(name), ...drawBars(values, top, 1), formatValue(name, last), formatValue(name, max)];
  });
  const columns = [
    'METRIC',
    'HISTORY',
    { heading: 'LAST', align: 'right' },
    { heading: 'MAX', align: 'right' },
  ] as const;
  return renderTable(columns, rows, output.palette.dim);
}

function largeChart(history: History, name: SeriesName): readonly string[] {
  const { values, last, max } = seriesOf(history, name);
  const labelOf = (line: number): string =>
    line === 0 ? formatValue(name, max) : line === CHART_LINES - 1 ? formatValue(name, 0) : '';
  return [
    `${printable(describeMetric(name).title)}: last ${formatValue(name, last)}`,
    ...drawBars(values, max, CHART_LINES).map((bars, line) => `${pad(labelOf(line), 12, 'right')} │${bars}`),
    `${' '.repeat(14)}${pad(formatTimestamp(history.times[0] ?? 0), values.length - 4)} now`,
    '',
  ];
}

async function showCost(invocation: Invocation, { output, signal }: VerbContext): Promise<undefined> {
  const client = clientFor(invocation);
  const named = invocation.argument(0);
  const only =
    named === undefined
      ? undefined
      : (await client.call('metrics.history', { node: named, sinceMs: MINUTE }, { signal })).aid;
  const nodes = (await client.call('metrics.cost', {}, { signal })).nodes.filter(
    ({ aid }) => only === undefined || aid === only,
  );
  output.document('metrics-cost', { nodes });
  const rows = nodes.map(({ name, cost }) => [
    printable(name),
    ...(cost === null
      ? ['-', '-', '-', '-', 'no answer']
      : [
          `${cost.cpuPercent.toFixed(1)}%`,
          formatBytes(cost.memoryBytes),
          formatBytes(cost.networkBytesPerDay),
          cost.writtenBytesPerDay === null ? '-' : formatBytes(cost.writtenBytesPerDay),
          formatDuration(cost.uptimeMs),
        ]),
  ]);
  const columns = ['NAME', 'CPU', 'MEMORY', 'NETWORK/DAY', 'WRITTEN/DAY', 'MEASURED OVER'];
  output.table(columns, rows);
  output.note(`The write budget of an idle node is ${String(LIMITS.writeBudgetBytesPerDay / 1e6)} MB a day.`);
  if (nodes.some(({ cost }) => cost !== null && cost.uptimeMs < HOUR))
    output.note("In an agent's first hour, its start inflates these figures.");
  return undefined;
}
