/**
 * The values that RMP (restricted MessagePack) can express. Maps are `Map`s, never objects, so that keys from the
 * network cannot pollute a prototype.
 */

/** A decoded map; its iteration order is the wire's, which is ascending byte order of the keys. */
export type RmpMap = ReadonlyMap<string, RmpValue>;

/** What {@link decodeRmp} returns. Byte strings are views into the decoded bytes. */
export type RmpValue = null | boolean | number | string | Uint8Array | readonly RmpValue[] | RmpMap;

/**
 * A value that the encoder accepts: like `RmpValue`, but a plain object may stand for a map. Its `undefined` properties
 * are omitted.
 */
export type RmpInput =
  | null
  | boolean
  | number
  | string
  | Uint8Array
  | readonly RmpInput[]
  | ReadonlyMap<string, RmpInput>
  | { readonly [key: string]: RmpInput | undefined };

/** Selects whether floats are allowed: `signed`, for objects that are signed, forbids them, and `open` allows them. */
export type RmpMode = 'signed' | 'open';

/** The reason why bytes are not valid RMP (restricted MessagePack). */
export type RmpError =
  | 'truncated'
  | 'trailing-bytes'
  | 'too-deep'
  | 'too-many-nodes'
  | 'not-shortest'
  | 'integer-range'
  | 'float'
  | 'extension'
  | 'never-used-byte'
  | 'key-not-str'
  | 'key-too-long'
  | 'key-order'
  | 'key-forbidden'
  | 'str-too-long'
  | 'bad-utf8';

/** The result for invalid input: the error, and the byte offset at which it was found. */
export interface RmpRefused {
  readonly kind: 'refused';
  readonly error: RmpError;
  readonly offset: number;
}
