/**
 * The fast path of `payload.ts`, for small messages of the most common types. It gives the same bytes and values as msgpackr, and returns
 * `undefined` for everything else, which msgpackr then handles. Without its native addon, msgpackr creates each key of each map anew.
 */
import { type KnownText, RmpReader } from '#core/msgpack/reader.ts';
import { RmpWriter } from '#core/msgpack/writer.ts';

const BYTES_MAX = 32_768;
const DEPTH_MAX = 32;
const KEY_SLOTS = 512;
const NO_KEY: KnownText = { text: '', bytes: new Uint8Array(0) };

const writer = new RmpWriter();
/** Recently read map keys of up to 31 bytes, by a hash of their encoding. */
const keys = new Array<KnownText>(KEY_SLOTS).fill(NO_KEY);
let isWriting = false;

export function packPlain(value: unknown): Uint8Array | undefined {
  // A getter of the value may pack another.
  if (isWriting) return undefined;
  isWriting = true;
  try {
    writer.reset();
    return write(value, 0) ? Buffer.from(writer.written()) : undefined;
  } finally {
    isWriting = false;
  }
}

export function unpackPlain(bytes: Uint8Array): unknown {
  if (bytes.length > BYTES_MAX) return undefined;
  const reader = new RmpReader(bytes);
  const value = read(reader, bytes, 0);
  return reader.atEnd ? value : undefined;
}

function write(value: unknown, depth: number): boolean {
  if (typeof value === 'string') return writeText(value);
  if (typeof value === 'number') {
    if (value >>> 0 === value || value >> 0 === value) writer.int(value);
    else writer.float64(value);
  } else if (typeof value === 'boolean') writer.bool(value);
  else if (value === null) writer.nil();
  else return typeof value === 'object' && depth < DEPTH_MAX && writeObject(value, depth + 1);
  return writer.length <= BYTES_MAX;
}

function writeText(text: string): boolean {
  if (writer.length + text.length > BYTES_MAX || !text.isWellFormed()) return false;
  writer.str(text);
  return true;
}

function writeObject(value: object, depth: number): boolean {
  if (Array.isArray(value)) {
    if (writer.length + value.length > BYTES_MAX) return false;
    writer.arrayHead(value.length);
    for (const item of value) if (!write(item, depth)) return false;
    return true;
  }
  if (Object.getPrototypeOf(value) === Object.prototype) return writeMap(value as Record<string, unknown>, depth);
  if (!(value instanceof Uint8Array) || writer.length + value.length > BYTES_MAX) return false;
  writer.bin(value);
  return true;
}

function writeMap(map: Record<string, unknown>, depth: number): boolean {
  let count = 0;
  for (const key in map) if (map[key] !== undefined) count += 1;
  writer.mapHead(count);
  for (const key in map) {
    const item = map[key];
    if (item === undefined) continue;
    if (!writeText(key) || !write(item, depth)) return false;
    count -= 1;
  }
  return count === 0;
}

function read(reader: RmpReader, bytes: Uint8Array, depth: number): unknown {
  const head = bytes[reader.offset];
  if (head === undefined || depth > DEPTH_MAX) return undefined;
  if (head < 0x80 || (head >= 0xcc && head <= 0xce)) return reader.uint();
  if (head < 0x90 || head === 0xde) return readMap(reader, bytes, depth + 1);
  if (head < 0xa0 || head === 0xdc) return readArray(reader, bytes, depth + 1);
  if (head < 0xc0 || head === 0xd9 || head === 0xda) return reader.str(BYTES_MAX);
  if (head === 0xcb) return reader.float64();
  if (head === 0xc2 || head === 0xc3) return reader.flag();
  if (reader.nil()) return null;
  const view = reader.bin();
  // The `slice` of a Buffer does not copy.
  return view && Uint8Array.prototype.slice.call(view);
}

function readArray(reader: RmpReader, bytes: Uint8Array, depth: number): unknown[] | undefined {
  const count = reader.arrayHead();
  if (count === undefined) return undefined;
  const items: unknown[] = [];
  while (items.length < count) {
    const item = read(reader, bytes, depth);
    if (item === undefined) return undefined;
    items.push(item);
  }
  return items;
}

function readMap(reader: RmpReader, bytes: Uint8Array, depth: number): object | undefined {
  const count = reader.mapHead();
  if (count === undefined) return undefined;
  const map: Record<string, unknown> = {};
  for (let index = 0; index < count; index += 1) {
    const key = readKey(reader, bytes);
    if (key === undefined || key === '__proto__') return undefined;
    const item = read(reader, bytes, depth);
    if (item === undefined) return undefined;
    map[key] = item;
  }
  return map;
}

function readKey(reader: RmpReader, bytes: Uint8Array): string | undefined {
  const at = reader.offset;
  const length = (bytes[at] ?? 0) - 0xa0;
  if (length < 1 || length > 31) return reader.str(BYTES_MAX);
  const slot = (length * 131 + (bytes[at + 1] ?? 0) * 31 + (bytes[at + 1 + (length >> 1)] ?? 0) * 7 + (bytes[at + length] ?? 0)) % KEY_SLOTS;
  const known = keys[slot] ?? NO_KEY;
  const text = reader.str(length, known);
  if (text !== undefined && text !== known.text) keys[slot] = { text, bytes: new Uint8Array(bytes.subarray(at + 1, reader.offset)) };
  return text;
}
