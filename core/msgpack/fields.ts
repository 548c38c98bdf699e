/**
 * Typed readers of decoded values. Each returns `undefined` for a value that is absent, of another type or out of
 * bounds, so that message decoders need neither `as` nor exceptions.
 */
import { utf8 } from '#core/bytes/bytes.ts';
import { STR_BYTES_MAX } from './limits.ts';
import type { RmpMap, RmpValue } from './value.ts';

export function mapOf(value: RmpValue | undefined): RmpMap | undefined {
  return value instanceof Map ? value : undefined;
}

export function listOf(
  value: RmpValue | undefined,
  countMax = Number.MAX_SAFE_INTEGER,
): readonly RmpValue[] | undefined {
  return isList(value) && value.length <= countMax ? value : undefined;
}

/** Returns the value if it is a byte string, and has exactly `length` bytes if that is given. */
export function binOf(value: RmpValue | undefined, length?: number): Uint8Array | undefined {
  return value instanceof Uint8Array && (length === undefined || value.length === length) ? value : undefined;
}

/** Returns the value if it is an integer from `min` to `max`. By default, negative numbers are rejected. */
export function intOf(value: RmpValue | undefined, min = 0, max = Number.MAX_SAFE_INTEGER): number | undefined {
  return typeof value === 'number' && Number.isSafeInteger(value) && value >= min && value <= max ? value : undefined;
}

export function numberOf(value: RmpValue | undefined): number | undefined {
  return typeof value === 'number' ? value : undefined;
}

/** Returns the value if it is a string of at most `byteMax` UTF-8 bytes. */
export function strOf(value: RmpValue | undefined, byteMax: number = STR_BYTES_MAX): string | undefined {
  if (typeof value !== 'string' || value.length > byteMax) return undefined;
  // A UTF-16 unit takes at most three bytes, so most texts need no counting.
  return value.length * 3 <= byteMax || utf8(value).length <= byteMax ? value : undefined;
}

export function mapField(map: RmpMap, key: string): RmpMap | undefined {
  return mapOf(map.get(key));
}

export function listField(map: RmpMap, key: string, countMax?: number): readonly RmpValue[] | undefined {
  return listOf(map.get(key), countMax);
}

export function binField(map: RmpMap, key: string, length?: number): Uint8Array | undefined {
  return binOf(map.get(key), length);
}

export function intField(map: RmpMap, key: string, min?: number, max?: number): number | undefined {
  return intOf(map.get(key), min, max);
}

export function numberField(map: RmpMap, key: string): number | undefined {
  return numberOf(map.get(key));
}

export function strField(map: RmpMap, key: string, byteMax?: number): string | undefined {
  return strOf(map.get(key), byteMax);
}

/** Whether the map has only these keys. Decoders use it to reject unknown fields. */
export function hasOnly(map: RmpMap, keys: readonly string[]): boolean {
  for (const key of map.keys()) if (!keys.includes(key)) return false;
  return true;
}

// `Array.isArray` does not narrow readonly arrays out of a union.
function isList(value: RmpValue | undefined): value is readonly RmpValue[] {
  return Array.isArray(value);
}
