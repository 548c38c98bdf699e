/** Evidence that does not convict: the signed objects of both sides, the break class and a description. It stays on the disk of the node that found it. */
import type { RmpValue } from '#core/msgpack/value.ts';
import { BREAK_CLASSES, type BreakClass } from './breaks.ts';
import { encodeFields, Fields, readFields } from './fields.ts';
import type { Aid } from './identity-text.ts';
import { HCTH_LIMITS as LIMITS } from './limits.ts';
import { encodeObject } from './peer-record.ts';
import type { SignedObject } from './signed-object.ts';

/**
 * The most signed objects in one item of evidence, such as a report, a boot event, a statement and checkpoints in both
 * directions.
 */
const OBJECTS_MAX = 16;
const WHY_CHARACTERS_MAX = 160;

export interface KeptPiece {
  readonly class: BreakClass;
  /** The accused identity. */
  readonly aid: Aid;
  readonly objects: readonly SignedObject[];
  readonly why: string;
}

export function encodeKept(piece: KeptPiece): Uint8Array {
  const { aid, objects, why } = piece;
  return encodeFields({
    v: 1,
    k: piece.class,
    a: aid,
    o: objects.slice(0, OBJECTS_MAX).map(encodeObject),
    w: why.slice(0, WHY_CHARACTERS_MAX),
  });
}

/**
 * Decodes a stored item of evidence that does not prove equivocation. Returns undefined for other kinds of evidence
 * file.
 */
export function decodeKept(bytes: Uint8Array): KeptPiece | undefined {
  const fields = readFields(bytes);
  fields.integer('v', 1, 1);
  const [first, ...others] = BREAK_CLASSES;
  const piece: KeptPiece = {
    class: fields.oneOf('k', [first ?? 'B0', ...others]),
    aid: fields.bytes('a', 32),
    objects: fields.list('o', OBJECTS_MAX).map((value: RmpValue) => {
      const object = new Fields(value);
      const signed = { body: object.blob('b', LIMITS.signedBodyBytesMax), sig: object.bytes('s', 64) };
      fields.require(object.sound, 'a signed object is malformed');
      return signed;
    }),
    why: fields.text('w', WHY_CHARACTERS_MAX),
  };
  return fields.sound ? piece : undefined;
}
