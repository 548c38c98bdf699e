/**
 * The fast path of `payload.ts`, for small messages of the most common types. It gives the same bytes and values as msgpackr, and returns
 * `undefined` for everything else, which msgpackr then handles. Without its native addon, msgpackr creates each key of each map anew.
 */
import { utf8 } from '#core/bytes/bytes.ts';
import { type KnownText, RmpReader } from '#core/msgpack/reader.ts';
import { RmpWriter } from '#core/msgpack/writer.ts';

const BYTES_MAX = 32_768;
const DEPTH_MAX = 32;
const KEY_SLOTS = 512;
const NO_KEY: KnownText = { text: '', bytes: new Uint8Array(0) };

/** Writes and reads values, and is fastest for those of one shape. `write` returns false, and `read` undefined, for what it cannot handle. */
export interface Codec {
  write(writer: RmpWriter, value: unknown, depth: number): boolean;
  read(reader: RmpReader, depth: number): unknown;
}

export const ANY_VALUE: Codec = { write, read };
const ANY_LIST = listCodec(() => ANY_VALUE);

const sharedWriter = new RmpWriter();
/** Recently read map keys of up to 31 bytes, by a hash of their encoding. */
const keys = new Array<KnownText>(KEY_SLOTS).fill(NO_KEY);
let isWriting = false;

export function packPlain(value: unknown, codec = ANY_VALUE): Uint8Array | undefined {
  // A getter of the value may pack another.
  if (isWriting) return undefined;
  isWriting = true;
  try {
    return codec.write(sharedWriter.reset(), value, 0) ? Buffer.from(sharedWriter.written()) : undefined;
  } finally {
    isWriting = false;
  }
}

export function unpackPlain(bytes: Uint8Array, codec = ANY_VALUE): unknown {
  if (bytes.length > BYTES_MAX) return undefined;
  const reader = new RmpReader(bytes);
  const value = codec.read(reader, 0);
  return reader.atEnd ? value : undefined;
}

/**
 * Returns a codec for arrays that picks each item's codec with `codecAt`, which gets the item's index and a list of at
 * least the items before it.
 */
export function listCodec(codecAt: (index: number, items: readonly unknown[]) => Codec): Codec {
  return {
    write(writer, value, depth) {
      if (!Array.isArray(value)) return write(writer, value, depth);
      if (depth >= DEPTH_MAX || writer.length + value.length > BYTES_MAX) return false;
      writer.arrayHead(value.length);
      for (let index = 0; index < value.length; index += 1)
        if (!codecAt(index, value).write(writer, value[index], depth + 1)) return false;
      return true;
    },
    read(reader, depth) {
      const count = reader.arrayHead();
      if (count === undefined) return reader.nil() ? null : undefined;
      const items: unknown[] = [];
      while (items.length < count) {
        const item = codecAt(items.length, items).read(reader, depth + 1);
        if (item === undefined) return undefined;
        items.push(item);
      }
      return items;
    },
  };
}

function write(writer: RmpWriter, value: unknown, depth: number): boolean {
  if (typeof value === 'string') return writeText(writer, value);
  if (typeof value === 'number') {
    if (value >>> 0 === value || value >> 0 === value) writer.int(value);
    else writer.float64(value);
  } else if (typeof value === 'boolean') writer.bool(value);
  else if (value === null) writer.nil();
  else return typeof value === 'object' && depth < DEPTH_MAX && writeObject(writer, value, depth);
  return writer.length <= BYTES_MAX;
}

function writeText(writer: RmpWriter, text: string): boolean {
  if (writer.length + text.length > BYTES_MAX) return false;
  if (writer.shortAscii(text)) return true;
  if (!text.isWellFormed()) return false;
  writer.str(text);
  return true;
}

function writeObject(writer: RmpWriter, value: object, depth: number): boolean {
  if (Array.isArray(value)) return ANY_LIST.write(writer, value, depth);
  if (Object.getPrototypeOf(value) === Object.prototype)
    return writeMap(writer, value as Record<string, unknown>, depth + 1);
  if (!(value instanceof Uint8Array) || writer.length + value.length > BYTES_MAX) return false;
  writer.bin(value);
  return true;
}

function writeMap(writer: RmpWriter, map: Record<string, unknown>, depth: number): boolean {
  let count = 0;
  for (const key in map) if (map[key] !== undefined) count += 1;
  writer.mapHead(count);
  for (const key in map) {
    const item = map[key];
    if (item === undefined) continue;
    if (!writeText(writer, key) || !write(writer, item, depth)) return false;
    count -= 1;
  }
  return count === 0;
}

function read(reader: RmpReader, depth: number): unknown {
  const head = reader.peek();
  if (head === undefined || depth > DEPTH_MAX) return undefined;
  if (head < 0x80 || (head >= 0xcc && head <= 0xce)) return reader.uint();
  if (head < 0x90 || head === 0xde) return readMap(reader, depth + 1);
  if (head < 0xa0 || head === 0xdc) return ANY_LIST.read(reader, depth);
  if (head < 0xc0 || head === 0xd9 || head === 0xda) return reader.str(BYTES_MAX);
  if (head === 0xcb) return reader.float64();
  if (head === 0xc2 || head === 0xc3) return reader.flag();
  if (reader.nil()) return null;
  const view = reader.bin();
  // The `slice` of a Buffer does not copy.
  return view && Uint8Array.prototype.slice.call(view);
}

function readMap(reader: RmpReader, depth: number): object | undefined {
  const count = reader.mapHead();
  if (count === undefined) return undefined;
  const map: Record<string, unknown> = {};
  for (let index = 0; index < count; index += 1) {
    const key = readKey(reader);
    if (key === undefined || key === '__proto__') return undefined;
    const item = read(reader, depth);
    if (item === undefined) return undefined;
    map[key] = item;
  }
  return map;
}

function readKey(reader: RmpReader): string | undefined {
  const length = (reader.peek() ?? 0) - 0xa0;
  if (length < 1 || length > 31) return reader.str(BYTES_MAX);
  const slot =
    (length * 131 +
      (reader.peek(1) ?? 0) * 31 +
      (reader.peek(1 + (length >> 1)) ?? 0) * 7 +
      (reader.peek(length) ?? 0)) %
    KEY_SLOTS;
  const known = keys[slot] ?? NO_KEY;
  const text = reader.str(length, known);
  if (text !== undefined && text !== known.text) keys[slot] = { text, bytes: utf8(text) };
  return text;
}
