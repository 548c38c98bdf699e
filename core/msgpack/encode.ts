/**
 * Encodes canonical RMP (restricted MessagePack): shortest forms, and map keys in ascending byte order. The same value
 * always gives the same bytes, and they pass the scanner. A value beyond a limit is the caller's bug, so it fails an
 * assertion.
 */
import { compareBytes, utf8 } from '#core/bytes/bytes.ts';
import { assert } from '#core/errors/assert.ts';
import { DEPTH_MAX, KEY_BYTES_MAX, STR_BYTES_MAX } from './limits.ts';
import type { RmpInput } from './value.ts';
import { RmpWriter } from './writer.ts';

/** The buffer that every call reuses, because allocating a buffer costs more than encoding a value. */
const scratch = new RmpWriter(4_096);

/** Assertion messages, built once because an assertion's arguments are evaluated on every call. */
const TOO_LONG = `a string has at most ${String(STR_BYTES_MAX)} bytes`;
const TOO_DEEP = `values nest at most ${String(DEPTH_MAX)} deep`;

export function encodeRmp(value: RmpInput): Uint8Array {
  writeRmp(scratch.reset(), value);
  return scratch.copy();
}

/** Append a value to a writer. */
export function writeRmp(writer: RmpWriter, value: RmpInput, depth = 0): void {
  if (value === null) return writer.nil();
  if (typeof value === 'boolean') return writer.bool(value);
  if (typeof value === 'number') return writer.number(value);
  if (typeof value === 'string') {
    assert(value.length <= STR_BYTES_MAX, TOO_LONG);
    return writer.str(value);
  }
  if (value instanceof Uint8Array) return writer.bin(value);
  assert(depth < DEPTH_MAX, TOO_DEEP);
  if (isList(value)) {
    writer.arrayHead(value.length);
    for (const item of value) writeRmp(writer, item, depth + 1);
    return;
  }
  if (isMap(value)) return writeMap(writer, [...value.keys()], (key) => value.get(key), depth);
  writeMap(writer, Object.keys(value), (key) => value[key], depth);
}

/** Writes a map, omitting the keys whose value is undefined. */
function writeMap(
  writer: RmpWriter,
  keys: string[],
  itemOf: (key: string) => RmpInput | undefined,
  depth: number,
): void {
  const present = keys.filter((key) => itemOf(key) !== undefined);
  writer.mapHead(present.length);
  for (const key of inByteOrder(present)) {
    assert(key.length <= KEY_BYTES_MAX && !forbidden.has(key), 'map keys are short and harmless');
    writer.str(key);
    writeRmp(writer, itemOf(key) ?? null, depth + 1);
  }
}

type Container = ReadonlyMap<string, RmpInput> | { readonly [key: string]: RmpInput | undefined };

/** Sorts the keys in place by their UTF-8 bytes. ASCII keys are sorted as text, which gives the same order. */
function inByteOrder(keys: string[]): readonly string[] {
  return keys.every((key) => ascii.test(key)) ? keys.sort() : keys.sort((a, b) => compareBytes(utf8(a), utf8(b)));
}

const forbidden: ReadonlySet<string> = new Set(['__proto__', 'constructor', 'prototype']);
const ascii = /^[ -~]*$/;

function isList(value: readonly RmpInput[] | Container): value is readonly RmpInput[] {
  return Array.isArray(value);
}

function isMap(value: Container): value is ReadonlyMap<string, RmpInput> {
  return value instanceof Map;
}
