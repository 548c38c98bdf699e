/** Decodes the messages that are RMP maps, and refuses unknown fields. */
import { hasOnly, mapOf } from '#core/msgpack/fields.ts';
import { decodeRmp } from '#core/msgpack/decode.ts';
import type { RmpMap, RmpMode } from '#core/msgpack/value.ts';
import { type Decoded, decoded } from '../decoded.ts';
import { malformed } from './positional.ts';

/** Describes how to decode one kind of map message. */
export interface DocumentCodec<T> {
  readonly name: string;
  /** The allowed field names. Null allows unknown fields, as for HELLO, so that a newer agent still gets a response. */
  readonly fields: readonly string[] | null;
  readonly mode: RmpMode;
  /** Returns the typed message, or undefined if a field is missing, of the wrong type or out of bounds. */
  readonly read: (map: RmpMap) => T | undefined;
}

export function decodeDocument<T>(form: DocumentCodec<T>, bytes: Uint8Array): Decoded<T> {
  const outcome = decodeRmp(bytes, form.mode);
  if (outcome.kind === 'refused') return malformed(form.name, `${outcome.error} at byte ${String(outcome.offset)}`);
  const map = mapOf(outcome.value);
  if (map === undefined) return malformed(form.name, 'it is not a map');
  if (form.fields !== null && !hasOnly(map, form.fields))
    return malformed(form.name, 'it has a field that version 1 does not know');
  const message = form.read(map);
  return message === undefined
    ? malformed(form.name, 'a field is missing, of the wrong type or out of bounds')
    : decoded(message);
}
