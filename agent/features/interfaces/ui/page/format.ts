/** Numbers and times as text. */
import { formatDuration, formatRelative } from '#core/terminal/duration.ts';
import { formatBytes } from '#core/terminal/size.ts';
import type { Cell, Unit } from '#agent/platform/contract/panel.ts';
import { formatDate } from '../panels/dates.ts';

function short(value: number): string {
  return String(Number(value.toFixed(Math.abs(value) < 1 ? 2 : Math.abs(value) < 100 ? 1 : 0)));
}

const FORMATS: Readonly<Record<Unit, (value: number) => string>> = {
  bytes: formatBytes,
  'bytes/s': (value) => `${formatBytes(value)}/s`,
  percent: (value) => `${Number(value.toFixed(1))}%`,
  ms: (value) => (value < 100 ? `${short(value)} ms` : formatDuration(value)),
  celsius: (value) => `${short(value)} °C`,
  watts: (value) => `${short(value)} W`,
  volts: (value) => `${Number(value.toFixed(2))} V`,
  count: short,
  // Several snapshots may share a minute.
  date: (value) => formatDate(value, Date.now(), undefined, 'medium'),
  // The browser's clock may differ a little from the node's.
  time: (value) => (Math.abs(Date.now() - value) < 5_000 ? 'just now' : formatRelative(value, Date.now())),
};

export function formatValue(value: number | null | undefined, unit: Unit): string {
  return value == null ? '–' : FORMATS[unit](value);
}

export function textOf(cell: Cell | undefined): string {
  if (cell == null) return '–';
  if (typeof cell !== 'object') return String(cell);
  return 'text' in cell ? cell.text : formatValue(cell.value, cell.unit);
}

export function isEmpty(cell: Cell | undefined): boolean {
  return ['', '-', '–'].includes(textOf(cell));
}

export function capitalized(text: string): string {
  return text.charAt(0).toUpperCase() + text.slice(1);
}
