/**
 * Codecs for types that both ends know, so only values are sent, by position. They are written by hand; generating them would be no faster, because the time is
 * spent in the reader and writer.
 */
import type { RmpReader } from './reader.ts';
import type { RmpWriter } from './writer.ts';

/** How values of one type are written and read. */
export interface Shape<Value> {
  write(writer: RmpWriter, value: Value): void;
  /** The value that comes next, or `undefined` where it is not of this shape. Byte strings in it are views. */
  read(reader: RmpReader): Value | undefined;
}

/** Bytes as they are, up to the end; not RMP. */
export const BYTES: Shape<Uint8Array> = {
  write: (writer, value) => writer.raw(value),
  read: (reader) => reader.rest(),
};

/** A list of at most `countMax` items. Memory is allocated per item read, never from the claimed count. */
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
