/** A time series chart. The legend shows the latest values, or those under the pointer. */
import type { JSX } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import uPlot from 'uplot';
import type { Chart, Unit } from '#agent/platform/contract/panel.ts';
import { formatValue } from './format.ts';

const HEIGHT = 170;
const DAY_S = 86_400;
/** The colours of the series. They work on both themes, so a change of theme needs no redraw. */
const COLOURS = ['#6366f1', '#10b981', '#f59e0b', '#0ea5e9', '#ec4899'];
const FIRST_COLOUR: Partial<Record<Unit, number>> = { 'bytes/s': 3, celsius: 2, watts: 2, bytes: 1, count: 4 };
const AXIS = {
  stroke: '#83838f',
  font: '11px Inter, system-ui, sans-serif',
  ticks: { show: false },
  grid: { stroke: '#83838f26', width: 1 },
};
const BINARY_STEPS = Array.from({ length: 50 }, (_, power) => 2 ** power);

const colourOf = (unit: Unit, index: number): string =>
  COLOURS[((FIRST_COLOUR[unit] ?? 0) + index) % COLOURS.length] ?? '';

export function ChartView({ chart }: { chart: Chart }): JSX.Element {
  const { title, unit, times, series } = chart;
  const holder = useRef<HTMLDivElement>(null);
  const plot = useRef<uPlot | undefined>(undefined);
  const [cursor, setCursor] = useState<number | null>(null);
  const labels = series.map(({ label }) => label).join();
  useEffect(() => {
    const element = holder.current;
    if (element === null) return undefined;
    const created = new uPlot(options(chart, element.clientWidth, setCursor), undefined, element);
    const observer = new ResizeObserver(() => created.setSize({ width: element.clientWidth, height: HEIGHT }));
    observer.observe(element);
    plot.current = created;
    return () => {
      observer.disconnect();
      created.destroy();
      plot.current = undefined;
    };
  }, [labels, unit]);
  useEffect(
    () => plot.current?.setData([times.map((time) => time / 1_000), ...series.map(({ values }) => [...values])]),
    [chart],
  );
  const pointed = cursor === null ? undefined : times[cursor];
  return (
    <section class="card chart">
      <header>
        <h2>
          {title}{' '}
          {pointed !== undefined && (
            <small>{new Date(pointed).toLocaleString(undefined, { dateStyle: 'short', timeStyle: 'short' })}</small>
          )}
        </h2>
        <ul class="legend">
          {series.map(({ label, values }, index) => (
            <li key={label} style={{ '--tone': colourOf(unit, index) }}>
              {series.length > 1 && label}{' '}
              <strong>
                {formatValue(cursor === null ? values.findLast((value) => value !== null) : values[cursor], unit)}
              </strong>
            </li>
          ))}
        </ul>
      </header>
      {series.length === 0 ? (
        <p class="empty">No samples in this time range.</p>
      ) : (
        <div ref={holder} class="plot" role="img" aria-label={describe(chart)} />
      )}
    </section>
  );
}

function describe({ series, unit }: Chart): string {
  const sentences = series.map(({ label, values }) => {
    const known = values.filter((value) => value !== null);
    if (known.length === 0) return `${label}: no samples.`;
    const [lowest, highest, latest] = [Math.min(...known), Math.max(...known), known.at(-1)].map((value) =>
      formatValue(value, unit),
    );
    return `${label}: between ${lowest} and ${highest}, last ${latest}${known.length < values.length ? ', with gaps' : ''}.`;
  });
  return sentences.join(' ');
}

function options({ unit, series }: Chart, width: number, onCursor: (index: number | null) => void): uPlot.Options {
  const timeLabels = ({ scales }: uPlot, ticks: number[]): string[] => {
    const isLong = (scales['x']?.max ?? 0) - (scales['x']?.min ?? 0) > 2 * DAY_S;
    return ticks.map((tick) =>
      new Date(tick * 1_000).toLocaleString(
        undefined,
        isLong ? { month: 'short', day: 'numeric' } : { timeStyle: 'short' },
      ),
    );
  };
  const top = (highest: number | null): number =>
    Math.min(unit === 'percent' ? Math.max(100, highest ?? 0) : Infinity, (highest || 1) * 1.25);
  return {
    width,
    height: HEIGHT,
    padding: [8, 8, 0, 0],
    legend: { show: false },
    cursor: { y: false, drag: { x: false }, sync: { key: 'page' } },
    hooks: { setCursor: [({ cursor }) => onCursor(cursor.idx ?? null)] },
    scales: { y: { range: (_plot, lowest, highest) => [Math.min(0, lowest), top(highest)] } },
    axes: [
      { ...AXIS, grid: { show: false }, size: 28, space: 80, values: timeLabels },
      {
        ...AXIS,
        size: unit.startsWith('bytes') ? 68 : 50,
        values: (_plot, ticks) => ticks.map((tick) => formatValue(tick, unit)),
        ...(unit.startsWith('bytes') ? { incrs: BINARY_STEPS } : {}),
      },
    ],
    series: [
      {},
      ...series.map((_, index): uPlot.Series => {
        const stroke = colourOf(unit, index);
        // A sample between two gaps has no line, so it gets a point.
        const isolated = ({ data }: uPlot, at: number): number[] =>
          [...(data[at] ?? [])].flatMap((value, place, all) =>
            value != null && all[place - 1] == null && all[place + 1] == null ? [place] : [],
          );
        return {
          stroke,
          fill: `${stroke}24`,
          width: 1.5,
          points: { show: false, size: 4, fill: stroke, filter: isolated },
        };
      }),
    ],
  };
}
