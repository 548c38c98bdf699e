/**
 * Explicit, versioned schemas for stored state. A schema names every stored key, so renaming a property never changes the
 * format, and the compiler rejects a property that has no key. Codecs map typed values to the generic ones of structure.ts.
 */
import { decodeStructure, encodeStructure } from './structure.ts';

/** Converts one type to and from its stored form in a format version. */
export interface Codec<Value> {
  readonly write: (value: Value, version: number) => unknown;
  readonly read: (stored: unknown) => Value;
}

type Field<Value> = readonly [key: string, codec: Codec<Value>];

class SchemaMismatch extends Error {}

function mismatch(): never {
  throw new SchemaMismatch('the stored value does not match its schema');
}

function primitive<Value>(matches: (stored: unknown) => stored is Value): Codec<Value> {
  return { write: (value) => value, read: (stored) => (matches(stored) ? stored : mismatch()) };
}

export const text = primitive((stored) => typeof stored === 'string');
export const number = primitive((stored) => typeof stored === 'number');
export const flag = primitive((stored) => typeof stored === 'boolean');
export const bytes = primitive<Uint8Array>((stored) => stored instanceof Uint8Array);

/** A codec for one of a fixed set of strings. */
export function oneOf<const Choice extends string>(...choices: readonly Choice[]): Codec<Choice> {
  return primitive((stored): stored is Choice => choices.some((choice) => choice === stored));
}

export function nullable<Value>(codec: Codec<Value>): Codec<Value | null> {
  return {
    write: (value, version) => (value === null ? null : codec.write(value, version)),
    read: (stored) => (stored === null ? null : codec.read(stored)),
  };
}

export function listOf<Item>(codec: Codec<Item>): Codec<readonly Item[]> {
  return {
    write: (items, version) => items.map((item) => codec.write(item, version)),
    read: (stored) => (Array.isArray(stored) ? stored.map((item) => codec.read(item)) : mismatch()),
  };
}

/** A codec for a set, which keeps the insertion order. */
export function setOf<Item>(codec: Codec<Item>): Codec<ReadonlySet<Item>> {
  return {
    write: (items, version) => new Set([...items].map((item) => codec.write(item, version))),
    read: (stored) => (stored instanceof Set ? new Set([...stored].map((item) => codec.read(item))) : mismatch()),
  };
}

/** A codec for a map, which keeps the insertion order. */
export function mapOf<Key, Value>(keys: Codec<Key>, values: Codec<Value>): Codec<ReadonlyMap<Key, Value>> {
  return {
    write: (map, version) =>
      new Map([...map].map(([key, value]) => [keys.write(key, version), values.write(value, version)])),
    read: (stored) =>
      stored instanceof Map
        ? new Map([...stored].map(([key, value]) => [keys.read(key), values.read(value)]))
        : mismatch(),
  };
}

/** A codec for an object, with a stored key for each property. Reading ignores unknown keys. */
export function record<Value extends object>(fields: {
  readonly [Name in keyof Required<Value>]: Field<Value[Name]>;
}): Codec<Value> {
  const all = Object.entries(fields as Readonly<Record<string, Field<unknown>>>);
  return {
    write: (value, version) =>
      Object.fromEntries(all.map(([name, [key, codec]]) => [key, codec.write(Reflect.get(value, name), version)])),
    read: (stored) =>
      Object.fromEntries(all.map(([name, [key, codec]]) => [name, codec.read(storedField(stored, key))])) as Value,
  };
}

/**
 * Declares a field that format version `since` introduced. It is not written in older formats, and reads as `initial`
 * if absent.
 */
export function added<Value>(since: number, key: string, codec: Codec<Value>, initial: NoInfer<Value>): Field<Value> {
  return [
    key,
    {
      write: (value, version) => (version < since || value === undefined ? undefined : codec.write(value, version)),
      read: (stored) => (stored === undefined ? initial : codec.read(stored)),
    },
  ];
}

/** A codec for a union of records, which the stored key `kind` distinguishes. */
export function union<Value extends { readonly kind: string }>(cases: {
  readonly [Kind in Value['kind']]: Codec<Extract<Value, { readonly kind: Kind }>>;
}): Codec<Value> {
  const codecs = new Map<unknown, unknown>(Object.entries(cases));
  const codecOf = (kind: unknown): Codec<Value> => (codecs.get(kind) as Codec<Value> | undefined) ?? mismatch();
  return {
    write: (value, version) => codecOf(value.kind).write(value, version),
    read: (stored) => codecOf(storedField(stored, 'kind')).read(stored),
  };
}

/** A codec that stores a value as another type. `decode` returns undefined to reject a stored value. */
export function converted<Value, Stored>(
  codec: Codec<Stored>,
  encode: (value: Value) => Stored,
  decode: (stored: Stored) => Value | undefined,
): Codec<Value> {
  return {
    write: (value, version) => codec.write(encode(value), version),
    read: (stored) => decode(codec.read(stored)) ?? mismatch(),
  };
}

/** Encodes a value in the given format version. Equal values give equal bytes. */
export function encodeWith<Value>(codec: Codec<Value>, value: Value, version: number): Uint8Array {
  return encodeStructure(codec.write(value, version));
}

/** Decodes a stored value. Returns undefined if the bytes do not match the schema. */
export function decodeWith<Value>(codec: Codec<Value>, encoded: Uint8Array): Value | undefined {
  try {
    return codec.read(decodeStructure(encoded));
  } catch (error) {
    if (error instanceof SchemaMismatch) return undefined;
    throw error;
  }
}

function storedField(stored: unknown, key: string): unknown {
  return typeof stored === 'object' && stored !== null ? Reflect.get(stored, key) : mismatch();
}
