/**
 * Reads an RMP map field by field, for signed bodies and stored records. After the first error the reader returns placeholder values, so a decoder lists its
 * fields and checks once at the end. Unknown fields are errors, so that each value has one encoding. Byte strings are copied, because the input buffer may be
 * reused.
 */
import { decodeRmp } from '#core/msgpack/decode.ts';
import { encodeRmp } from '#core/msgpack/encode.ts';
import type { RmpInput, RmpValue } from '#core/msgpack/value.ts';

const NOTHING = new Uint8Array(0);

/** Encode a map as RMP; fields that are `undefined` are left out. */
export function encodeFields(fields: Readonly<Record<string, RmpInput | undefined>>): Uint8Array {
  return encodeRmp(fields);
}

/** Creates a reader for one encoded map. Check `sound` after reading all fields. */
export function readFields(bytes: Uint8Array): Fields {
  const decoded = decodeRmp(bytes, 'signed');
  return new Fields(decoded.kind === 'ok' ? decoded.value : undefined);
}

export class Fields {
  readonly #map: ReadonlyMap<string, RmpValue>;
  readonly #read = new Set<string>();
  #fault: string | undefined;

  constructor(value: RmpValue | undefined) {
    this.#map = isMap(value) ? value : new Map();
    if (!isMap(value)) this.#fault = 'not a map';
  }

  /** The first error, if any. Read it last, because unread fields count as errors. */
  get fault(): string | undefined {
    if (this.#fault !== undefined) return this.#fault;
    for (const name of this.#map.keys()) if (!this.#read.has(name)) return `field ${name} is unknown`;
    return undefined;
  }

  /** Whether every field was there, well-formed, and none was left over. */
  get sound(): boolean {
    return this.fault === undefined;
  }

  /** Whether every field that was read is well-formed. For formats to which newer agents may add optional fields. */
  get readable(): boolean {
    return this.#fault === undefined;
  }

  has(name: string): boolean {
    return this.#map.has(name);
  }

  /** A byte string of exactly `length` bytes. */
  bytes(name: string, length: number): Uint8Array {
    const value = this.#take(name);
    return value instanceof Uint8Array && value.length === length
      ? new Uint8Array(value)
      : this.#wrong(name, new Uint8Array(length));
  }

  /** A byte string of at most `lengthMax` bytes. */
  blob(name: string, lengthMax: number): Uint8Array {
    const value = this.#take(name);
    return value instanceof Uint8Array && value.length <= lengthMax
      ? new Uint8Array(value)
      : this.#wrong(name, NOTHING);
  }

  /** An integer from `min` to `max`, both included. */
  integer(name: string, min: number, max: number): number {
    const value = this.#take(name);
    return typeof value === 'number' && Number.isSafeInteger(value) && value >= min && value <= max
      ? value
      : this.#wrong(name, min);
  }

  text(name: string, charactersMax: number): string {
    const value = this.#take(name);
    return typeof value === 'string' && value.length <= charactersMax ? value : this.#wrong(name, '');
  }

  flag(name: string): boolean {
    const value = this.#take(name);
    return typeof value === 'boolean' ? value : this.#wrong(name, false);
  }

  /** Reads a string that must be one of `choices`. */
  oneOf<Choice extends string>(name: string, choices: readonly [Choice, ...Choice[]]): Choice {
    const value = this.#take(name);
    return choices.find((choice) => choice === value) ?? this.#wrong(name, choices[0]);
  }

  /** An array of at most `countMax` elements. */
  list(name: string, countMax: number): readonly RmpValue[] {
    const value = this.#take(name);
    return isList(value) && value.length <= countMax ? value : this.#wrong(name, []);
  }

  /** An array of byte strings of exactly `length` bytes. */
  bytesList(name: string, length: number, countMax: number): readonly Uint8Array[] {
    const out: Uint8Array[] = [];
    for (const value of this.list(name, countMax))
      out.push(
        value instanceof Uint8Array && value.length === length ? new Uint8Array(value) : this.#wrong(name, NOTHING),
      );
    return out;
  }

  /** Returns a reader for a nested map. The caller must check its errors separately. */
  nested(name: string): Fields {
    return new Fields(this.#take(name));
  }

  /** Calls `read` if the field `name` is present, and otherwise returns `undefined`. */
  optional<Value>(name: string, read: (fields: this) => Value): Value | undefined {
    return this.#map.has(name) ? read(this) : undefined;
  }

  /** Records an error if the caller's condition does not hold. */
  require(holds: boolean, why: string): void {
    if (!holds) this.#fault ??= why;
  }

  #take(name: string): RmpValue | undefined {
    this.#read.add(name);
    return this.#map.get(name);
  }

  #wrong<Value>(name: string, harmless: Value): Value {
    this.#fault ??= this.#map.has(name) ? `field ${name} is malformed` : `field ${name} is missing`;
    return harmless;
  }
}

function isMap(value: RmpValue | undefined): value is ReadonlyMap<string, RmpValue> {
  return value instanceof Map;
}

function isList(value: RmpValue | undefined): value is readonly RmpValue[] {
  return Array.isArray(value);
}
