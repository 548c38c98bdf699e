/** The metrics that have a history, with their units. */
import { formatBytes } from '#core/terminal/size.ts';

export type Unit = 'percent' | 'bytes' | 'bytes/s' | 'celsius' | 'watts' | 'seconds' | 'count' | 'flag';

/**
 * The built-in metrics, with their titles and units. Stored samples list their values in this order, so add new metrics
 * only at the end.
 */
export const METRICS = {
  cpu: { title: 'CPU', unit: 'percent' },
  load: { title: 'Load', unit: 'count' },
  memory: { title: 'Memory', unit: 'percent' },
  disk: { title: 'Fullest disk', unit: 'percent' },
  disk_read: { title: 'Disk reads', unit: 'bytes/s' },
  disk_write: { title: 'Disk writes', unit: 'bytes/s' },
  network_in: { title: 'Network in', unit: 'bytes/s' },
  network_out: { title: 'Network out', unit: 'bytes/s' },
  temperature: { title: 'Temperature', unit: 'celsius' },
  overheating: { title: 'Overheating', unit: 'flag' },
  under_voltage: { title: 'Under-voltage', unit: 'flag' },
  power: { title: 'Power', unit: 'watts' },
  failed_services: { title: 'Failed services', unit: 'count' },
  tasks: { title: 'Running tasks', unit: 'count' },
  nodes_up: { title: 'Nodes up', unit: 'count' },
  agent_cpu: { title: 'Agent CPU', unit: 'percent' },
  agent_memory: { title: 'Agent memory', unit: 'bytes' },
  agent_write: { title: 'Agent writes', unit: 'bytes/s' },
  agent_network: { title: 'Agent traffic', unit: 'bytes/s' },
} as const satisfies Record<string, { readonly title: string; readonly unit: Unit }>;

export type MetricName = keyof typeof METRICS;
export const METRIC_NAMES = Object.keys(METRICS) as readonly MetricName[];

/**
 * The name of a plugin's metric. With a label, as in `robonet_plugin_water_degrees_celsius:tank`, it names one row of
 * the plugin's query.
 */
export type PluginMetric = `robonet_plugin_${string}`;
export type SeriesName = MetricName | PluginMetric;

export function isPluginMetric(name: string): name is PluginMetric {
  return name.startsWith('robonet_plugin_');
}

/** Whether `series` is this metric, or one of its rows. */
export function isSeriesOf(series: string, metric: string): boolean {
  return series === metric || series.startsWith(`${metric}:`);
}

/** Returns a metric's title and unit. For a plugin's metric they come from its name, which ends with the unit. */
export function describeMetric(name: SeriesName): { readonly title: string; readonly unit: Unit } {
  if (!isPluginMetric(name)) return METRICS[name];
  const [metric = '', ...label] = name.slice('robonet_plugin_'.length).split(':');
  const unit =
    (['percent', 'bytes', 'celsius', 'seconds'] as const).find((suffix) => metric.endsWith(`_${suffix}`)) ?? 'count';
  return { title: [metric.replace(`_${unit}`, '').replaceAll('_', ' '), label.join(':')].join(' ').trim(), unit };
}

/** The values of one sample, by metric name. A metric that the machine has no sensor for is absent. */
export type WritableValues = Partial<Record<MetricName, number>> & Record<PluginMetric, number>;
export type Values = Readonly<WritableValues>;

export interface Reading {
  /** When the sample was taken, in milliseconds on the node's wall clock. */
  readonly at: number;
  readonly values: Values;
}

export function formatValue(name: SeriesName, value: number | null | undefined): string {
  if (value === undefined || value === null) return '-';
  const short = String(Number(value.toFixed(isPluginMetric(name) ? 2 : value < 10 ? 1 : 0)));
  const formats: Record<Unit, () => string> = {
    percent: () => `${short}%`,
    bytes: () => formatBytes(Math.round(value)),
    'bytes/s': () => `${formatBytes(Math.round(value))}/s`,
    celsius: () => `${short} °C`,
    watts: () => `${short} W`,
    seconds: () => `${short} s`,
    count: () => short,
    flag: () => (value > 0 ? 'yes' : 'no'),
  };
  return formats[describeMetric(name).unit]();
}

/** The disks or services behind a metric, worst first, each with the value that a rule compares. */
export type Parts = Readonly<Partial<Record<MetricName, readonly { readonly name: string; readonly value: number }[]>>>;
