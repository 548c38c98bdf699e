/**
 * The codec of the benchmark's payload, as the array `[id, node, celsius, flags, text, readings]`. It is written like
 * the mesh's own codecs.
 */
import type { RmpReader } from '#core/msgpack/reader.ts';
import { readList, type Shape } from '#core/msgpack/shape.ts';
import type { RmpWriter } from '#core/msgpack/writer.ts';
import type { Payload, Reading } from '../payload.ts';

const TEXT_BYTES_MAX = 65_536;
const NAME_BYTES_MAX = 64;
const LIST_MAX = 4_096;

export const payloadShape: Shape<Payload> = {
  write(writer, payload) {
    writer.arrayHead(6);
    writer.int(payload.id);
    writer.str(payload.node);
    writer.int(Math.round(payload.celsius * 10));
    writer.arrayHead(payload.flags.length);
    for (const flag of payload.flags) writer.int(flag);
    writer.str(payload.text);
    writer.arrayHead(payload.readings.length);
    for (const reading of payload.readings) writeReading(writer, reading);
  },

  read(reader) {
    if (reader.arrayHead() !== 6) return undefined;
    const id = reader.uint();
    const node = reader.str(NAME_BYTES_MAX);
    const tenths = reader.uint();
    const flags = readList(reader, LIST_MAX, readFlag);
    const text = reader.str(TEXT_BYTES_MAX);
    const readings = readList(reader, LIST_MAX, readReading);
    if (
      id === undefined ||
      node === undefined ||
      tenths === undefined ||
      flags === undefined ||
      text === undefined ||
      readings === undefined
    )
      return undefined;
    return { id, node, celsius: tenths / 10, flags, text, readings };
  },
};

function readFlag(reader: RmpReader): number | undefined {
  return reader.uint();
}

function writeReading(writer: RmpWriter, reading: Reading): void {
  writer.arrayHead(4);
  writer.int(reading.at);
  writer.str(reading.sensor);
  writer.int(Math.round(reading.celsius * 10));
  writer.int(reading.ok ? 1 : 0);
}

function readReading(reader: RmpReader): Reading | undefined {
  if (reader.arrayHead() !== 4) return undefined;
  const at = reader.uint();
  const sensor = reader.str(NAME_BYTES_MAX);
  const tenths = reader.uint();
  const ok = reader.uint(1);
  if (at === undefined || sensor === undefined || tenths === undefined || ok === undefined) return undefined;
  return { at, sensor, celsius: tenths / 10, ok: ok === 1 };
}
