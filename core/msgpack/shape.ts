/**
 * Codecs for types that both ends know, so only values are sent, by position. They are written by hand; generating them would be no faster, because the time is
 * spent in the reader and writer.
 */
import type { RmpReader } from './reader.ts';
import type { RmpWriter } from './writer.ts';

/** A codec that writes and reads values of one type. */
export interface Shape<Value> {
  write(writer: RmpWriter, value: Value): void;
  /**
   * Reads the next value. Returns `undefined` if it is not of this type. Byte strings in the result are views of the
   * input.
   */
  read(reader: RmpReader): Value | undefined;
}

/** A codec for raw bytes without RMP framing. Reading consumes the rest of the input. */
export const BYTES: Shape<Uint8Array> = {
  write: (writer, value) => writer.raw(value),
  read: (reader) => reader.rest(),
};

/**
 * Reads a list of at most `countMax` items. A count greater than the remaining bytes is rejected before any allocation.
 */
export function readList<Item>(
  reader: RmpReader,
  countMax: number,
  read: (reader: RmpReader) => Item | undefined,
): readonly Item[] | undefined {
  const count = reader.arrayHead();
  if (count === undefined || count > countMax || count > reader.bytesLeft) return undefined;
  const items = new Array<Item>(count);
  for (let index = 0; index < count; index += 1) {
    const item = read(reader);
    if (item === undefined) return undefined;
    items[index] = item;
  }
  return items;
}
