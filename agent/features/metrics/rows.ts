/** The binary form of samples on disk and between nodes: a float64 time, a count, and float32 values in the order of the catalog. */
import { METRIC_NAMES, type MetricName, type Reading } from './catalog.ts';

const HEADER_BYTES = 9;

export function packRows(readings: readonly Reading[]): Uint8Array<ArrayBuffer> {
  const rowBytes = HEADER_BYTES + 4 * METRIC_NAMES.length;
  const view = new DataView(new ArrayBuffer(readings.length * rowBytes));
  for (const [row, { at, values }] of readings.entries()) {
    view.setFloat64(row * rowBytes, at);
    view.setUint8(row * rowBytes + 8, METRIC_NAMES.length);
    for (const [column, name] of METRIC_NAMES.entries()) view.setFloat32(row * rowBytes + HEADER_BYTES + 4 * column, values[name] ?? Number.NaN);
  }
  return new Uint8Array(view.buffer);
}

/** Skips the metrics of newer agents, and stops at a damaged row. */
export function unpackRows(bytes: Uint8Array): readonly Reading[] {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  const readings: Reading[] = [];
  for (let offset = 0; offset + HEADER_BYTES <= bytes.length;) {
    const [at, count] = [view.getFloat64(offset), view.getUint8(offset + 8)];
    const end = offset + HEADER_BYTES + 4 * count;
    if (end > bytes.length || !Number.isSafeInteger(at)) break;
    const values: Partial<Record<MetricName, number>> = {};
    for (const [column, name] of METRIC_NAMES.slice(0, count).entries()) {
      const value = view.getFloat32(offset + HEADER_BYTES + 4 * column);
      if (Number.isFinite(value)) values[name] = value;
    }
    readings.push({ at, values });
    offset = end;
  }
  return readings;
}
