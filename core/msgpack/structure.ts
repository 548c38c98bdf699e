/**
 * Encodes arbitrary objects, arrays, `Map`s and `Set`s deterministically: object keys are sorted, and maps and sets keep their order. Only for state that this
 * program wrote and a digest protects. Untrusted input needs a codec (shape.ts).
 */
import { RmpReader } from './reader.ts';
import { RmpWriter } from './writer.ts';

// The type tags. One is the first element of every encoded array.
const ARRAY = 0;
const OBJECT = 1;
const MAP = 2;
const SET = 3;
const FRACTION = 4;
/** The nesting limit. Real state is only a few levels deep. */
const DEPTH_MAX = 32;
const TEXT_BYTES_MAX = 65_535;
/** The buffer that every call of `encodeStructure` reuses. */
const scratch = new RmpWriter(16_384);

/** Encodes a value deterministically. Properties whose value is `undefined` are omitted. */
export function encodeStructure(value: unknown): Uint8Array {
  const writer = scratch.reset();
  write(writer, value);
  return writer.copy();
}

function write(writer: RmpWriter, value: unknown): void {
  if (value === null) return writer.nil();
  if (typeof value === 'boolean') return writer.bool(value);
  if (typeof value === 'string') return writer.str(value);
  if (typeof value === 'number') return writeNumber(writer, value);
  if (value instanceof Uint8Array) return writer.bin(value);
  if (Array.isArray(value)) return writeAll(writer, ARRAY, value);
  if (value instanceof Set) return writeAll(writer, SET, [...value]);
  if (value instanceof Map) return writeAll(writer, MAP, [...value].flat(1));
  if (typeof value !== 'object') throw new TypeError(`a ${typeof value} is no state`);
  const members: unknown[] = [];
  for (const key of Object.keys(value).sort()) {
    const member: unknown = Reflect.get(value, key);
    if (member !== undefined) members.push(key, member);
  }
  writeAll(writer, OBJECT, members);
}

function writeAll(writer: RmpWriter, what: number, items: readonly unknown[]): void {
  writer.arrayHead(items.length + 1);
  writer.int(what);
  for (const item of items) write(writer, item);
}

function writeNumber(writer: RmpWriter, value: number): void {
  if (Number.isSafeInteger(value) && value >= 0) return writer.int(value);
  writer.arrayHead(2);
  writer.int(FRACTION);
  writer.str(String(value));
}

/**
 * Decodes the output of `encodeStructure`. Returns undefined if it is malformed. The result shares no memory with
 * `bytes`.
 */
export function decodeStructure(bytes: Uint8Array): unknown {
  const reader = new RmpReader(bytes);
  const value = read(reader, 0);
  return reader.atEnd ? value : undefined;
}

/** Reads the next value. Returns `undefined` on failure, which is unambiguous because `undefined` is never encoded. */
function read(reader: RmpReader, depth: number): unknown {
  if (reader.nil()) return null;
  const flag = reader.flag();
  if (flag !== undefined) return flag;
  const simple = reader.uint() ?? reader.str(TEXT_BYTES_MAX) ?? reader.bin()?.slice();
  if (simple !== undefined) return simple;
  const count = reader.arrayHead();
  const what = count === undefined || count < 1 || depth >= DEPTH_MAX ? undefined : reader.uint(FRACTION);
  if (count === undefined || what === undefined) return undefined;
  if (what === FRACTION) {
    const value = Number(reader.str(32) ?? Number.NaN);
    return count === 2 && !Number.isNaN(value) ? value : undefined;
  }
  const items: unknown[] = [];
  for (let at = 1; at < count; at += 1) {
    const item = read(reader, depth + 1);
    if (item === undefined) return undefined;
    items.push(item);
  }
  if (what === ARRAY) return items;
  if (what === SET) return new Set(items);
  const pairs: [unknown, unknown][] = [];
  for (let at = 0; at + 1 < items.length; at += 2) pairs.push([items[at], items[at + 1]]);
  if (pairs.length * 2 !== items.length) return undefined;
  return what === MAP ? new Map(pairs) : Object.fromEntries(pairs.map(([key, member]) => [String(key), member]));
}
