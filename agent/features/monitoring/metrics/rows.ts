/**
 * The binary form of samples on disk and between nodes: a float64 time, a count, and float32 values in the order of the catalog. The values
 * of plugins follow the last row: NaN in place of a time, at which older agents stop, their names on lines, a zero byte, and a float32 for
 * each row and name.
 */
import { isPluginMetric, METRIC_NAMES, type Reading, type WritableValues } from './public/catalog.ts';
import { METRICS_LIMITS as LIMITS } from './limits.ts';
import { pluginMetricsIn } from './series.ts';

interface Row {
  readonly at: number;
  readonly values: WritableValues;
}

const HEADER_BYTES = 9;

export function packRows(readings: readonly Reading[]): Uint8Array<ArrayBuffer> {
  const rowBytes = HEADER_BYTES + 4 * METRIC_NAMES.length;
  const view = new DataView(new ArrayBuffer(readings.length * rowBytes));
  for (const [row, { at, values }] of readings.entries()) {
    view.setFloat64(row * rowBytes, at);
    view.setUint8(row * rowBytes + 8, METRIC_NAMES.length);
    for (const [column, name] of METRIC_NAMES.entries())
      view.setFloat32(row * rowBytes + HEADER_BYTES + 4 * column, values[name] ?? Number.NaN);
  }
  const names = pluginMetricsIn(readings).slice(0, 2 * LIMITS.pluginSeriesMax);
  if (names.length === 0) return new Uint8Array(view.buffer);
  const marker = Buffer.alloc(8);
  const numbers = Buffer.alloc(4 * readings.length * names.length);
  marker.writeDoubleBE(Number.NaN);
  for (const [index, value] of readings.flatMap(({ values }) => names.map((name) => values[name])).entries())
    numbers.writeFloatBE(value ?? Number.NaN, 4 * index);
  return new Uint8Array(
    Buffer.concat([new Uint8Array(view.buffer), marker, Buffer.from(`${names.join('\n')}\0`), numbers]),
  );
}

function addPluginValues(rows: readonly Row[], bytes: Buffer): void {
  const end = bytes.indexOf(0);
  const names = bytes.toString('utf8', 0, end).split('\n');
  const numbers = bytes.subarray(end + 1);
  if (end === -1 || numbers.length !== 4 * rows.length * names.length) return;
  for (const [row, { values }] of rows.entries())
    for (const [column, name] of names.entries()) {
      const value = numbers.readFloatBE(4 * (row * names.length + column));
      if (isPluginMetric(name) && Number.isFinite(value)) values[name] = value;
    }
}

/** Decodes the samples that `packRows` wrote. It skips the metrics of newer agents, and stops at a damaged row. */
export function unpackRows(bytes: Uint8Array): readonly Reading[] {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  const readings: Row[] = [];
  for (let offset = 0; offset + HEADER_BYTES <= bytes.length;) {
    const at = view.getFloat64(offset);
    const count = view.getUint8(offset + 8);
    const end = offset + HEADER_BYTES + 4 * count;
    if (Number.isNaN(at)) addPluginValues(readings, Buffer.from(bytes.subarray(offset + 8)));
    if (end > bytes.length || !Number.isSafeInteger(at)) break;
    const values: Row['values'] = {};
    for (const [column, name] of METRIC_NAMES.slice(0, count).entries()) {
      const value = view.getFloat32(offset + HEADER_BYTES + 4 * column);
      if (Number.isFinite(value)) values[name] = value;
    }
    readings.push({ at, values });
    offset = end;
  }
  return readings;
}
