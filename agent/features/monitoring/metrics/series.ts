/** Pure functions over samples: means, chart columns and gaps. */
import {
  isPluginMetric,
  METRIC_NAMES,
  type PluginMetric,
  type Reading,
  type Values,
  type WritableValues,
} from './public/catalog.ts';
import type { History } from './contract.ts';

/** How many samples must be missing in a row to count as a gap. A late timer can skip one or two. */
const GAP_STEPS = 3;

export const floorTo = (at: number, stepMs: number): number => Math.floor(at / stepMs) * stepMs;

export function pluginMetricsIn(readings: readonly Reading[]): readonly PluginMetric[] {
  return [...new Set(readings.flatMap(({ values }) => Object.keys(values).filter(isPluginMetric)))].sort();
}

export function meanOf(readings: readonly Reading[]): Values {
  const means: WritableValues = {};
  for (const name of [...METRIC_NAMES, ...pluginMetricsIn(readings)]) {
    const known = readings.flatMap(({ values }) => values[name] ?? []);
    if (known.length > 0) means[name] = known.reduce((sum, value) => sum + value, 0) / known.length;
  }
  return means;
}

interface Period {
  readonly from: number;
  readonly to: number;
  /** The time between the samples. */
  readonly sampleMs: number;
}

/** Averages the samples into at most `points` chart columns, each a whole number of sample intervals long. */
export function toColumns(
  readings: readonly Reading[],
  { from, to, sampleMs }: Period,
  points: number,
): Pick<History, 'stepMs' | 'times' | 'series'> {
  const stepMs = Math.ceil((to - from) / points / sampleMs) * sampleMs;
  const count = Math.ceil((to - from) / stepMs);
  const last = floorTo(to, stepMs);
  const times = Array.from({ length: count }, (_, index) => last - (count - 1 - index) * stepMs);
  const steps = Map.groupBy(readings, ({ at }) => floorTo(at, stepMs));
  const means = times.map((at) => meanOf(steps.get(at) ?? []));
  const present = [...METRIC_NAMES, ...pluginMetricsIn(readings)].filter((name) =>
    means.some((values) => name in values),
  );
  const rounded = (value: number | undefined): number | null =>
    value === undefined ? null : Math.round(value * 100) / 100;
  return {
    stepMs,
    times,
    series: Object.fromEntries(present.map((name) => [name, means.map((values) => rounded(values[name]))])),
  };
}

/**
 * Returns the periods without samples. `readings` must be sorted by time. If the node is down, the time since its last
 * sample is a gap however short it is.
 */
export function findGaps(
  readings: readonly Reading[],
  { from, to, sampleMs }: Period,
  isDown: boolean,
): History['gaps'] {
  const gaps: History['gaps'] = [];
  let covered = from;
  for (const { at } of readings) {
    if (at - covered >= GAP_STEPS * sampleMs) gaps.push({ from: covered, to: at });
    covered = Math.max(covered, at + sampleMs);
  }
  if (isDown || to - covered >= GAP_STEPS * sampleMs) gaps.push({ from: Math.min(covered, to), to: null });
  return gaps;
}
