/** Numbers and times as text. */
import type { Cell, Unit } from '#agent/platform/contract/panel.ts';
import { formatDate } from '../panels/dates.ts';

const SPANS = [
  ['d', 86_400_000],
  ['h', 3_600_000],
  ['min', 60_000],
  ['s', 1_000],
] as const;

function short(value: number): string {
  return String(Number(value.toFixed(Math.abs(value) < 1 ? 2 : Math.abs(value) < 100 ? 1 : 0)));
}

function bytes(value: number): string {
  const power = Math.min(4, Math.floor(Math.log2(Math.max(1, value)) / 10));
  return `${short(value / 1024 ** power)} ${['B', 'KiB', 'MiB', 'GiB', 'TiB'][power]}`;
}

function span(ms: number, round: (value: number) => number | string): string {
  const [name, size] = SPANS.find(([, each]) => ms >= each) ?? ['ms', 1];
  return `${round(ms / size)} ${name}`;
}

const FORMATS: Readonly<Record<Unit, (value: number) => string>> = {
  bytes,
  'bytes/s': (value) => `${bytes(value)}/s`,
  percent: (value) => `${Number(value.toFixed(1))}%`,
  ms: (value) => span(value, short),
  celsius: (value) => `${short(value)} °C`,
  watts: (value) => `${short(value)} W`,
  volts: (value) => `${Number(value.toFixed(2))} V`,
  count: short,
  // Several snapshots may share a minute.
  date: (value) => formatDate(value, Date.now(), undefined, 'medium'),
  time: (value) => {
    const age = Date.now() - value;
    return Math.abs(age) < 5_000
      ? 'just now'
      : age > 0
        ? `${span(age, Math.floor)} ago`
        : `in ${span(-age, Math.floor)}`;
  },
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
