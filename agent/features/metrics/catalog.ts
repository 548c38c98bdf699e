/** The metrics that have a history, with their units. */
import { formatBytes } from '#core/terminal/size.ts';

export type Unit = 'percent' | 'bytes' | 'bytes/s' | 'celsius' | 'watts' | 'count' | 'flag';

/** Stored samples list their values in this order, so add new metrics only at the end. */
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

/** A metric that the machine has no sensor for is absent. */
export type Values = Readonly<Partial<Record<MetricName, number>>>;

export interface Reading {
  /** The node's wall clock. */
  readonly at: number;
  readonly values: Values;
}

export function formatValue(name: MetricName, value: number | null | undefined): string {
  if (value === undefined || value === null) return '-';
  const short = String(Number(value.toFixed(value < 10 ? 1 : 0)));
  const formats: Record<Unit, () => string> = {
    percent: () => `${short}%`,
    bytes: () => formatBytes(Math.round(value)),
    'bytes/s': () => `${formatBytes(Math.round(value))}/s`,
    celsius: () => `${short} °C`,
    watts: () => `${short} W`,
    count: () => short,
    flag: () => (value > 0 ? 'yes' : 'no'),
  };
  return formats[METRICS[name].unit]();
}
