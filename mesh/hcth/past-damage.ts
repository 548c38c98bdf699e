/**
 * Describes the first bad entry of a node's stored history, encodes the signed `report` statement that tells its peers, and maps it to a break class. Peers
 * would otherwise detect the damage themselves, less precisely.
 */
import type { BreakClass } from './breaks.ts';
import { encodeFields, readFields } from './fields.ts';
import { HCTH_LIMITS as LIMITS } from './limits.ts';

/**
 * How an entry of a node's stored history is damaged. `unreadable`: its checksum is wrong, as after an SD card fault.
 * `edited`: its checksum is right, but its signature is not. `dropped`: other entries refer to it, but it is missing.
 * `reordered`: it is in the wrong position. `lost`: the end of the log was lost, as after a power cut, and a peer has
 * returned it.
 */
export type DamageKind = 'unreadable' | 'edited' | 'dropped' | 'reordered' | 'lost';

/** A position in a node's statement log. Number 0 is the incarnation's boot event. */
export interface PastPlace {
  readonly incarnation: number;
  readonly number: number;
}

export interface PastDamage {
  readonly kind: DamageKind;
  /** The entry's index in the stored log. */
  readonly index: number;
  readonly place: PastPlace;
  /** The digest that neighbouring entries give for the missing entry; zeros if unknown. */
  readonly missing: Uint8Array;
  /** The SHA-256 of the record found at the damaged position; zeros if there is none. */
  readonly found: Uint8Array;
}

const KINDS = ['unreadable', 'edited', 'dropped', 'reordered', 'lost'] as const;

const WORDS: Readonly<Record<DamageKind, string>> = {
  unreadable: 'cannot be read (its checksum is wrong)',
  edited: 'was edited (valid checksum, invalid signature)',
  dropped: 'was dropped (the entries around it name it)',
  reordered: 'stands in the wrong place (the entries around it name another order)',
  lost: 'was lost with the end of it, and was given back',
};

/**
 * Describes the damage for users, as in `entry 5 of its stored history (statement 3 of incarnation 7) was edited (…)`.
 */
export function damageText({ kind, index, place }: PastDamage, whose: 'its' | 'the own' = 'its'): string {
  return `entry ${index + 1} of ${whose} stored history (${placeText(place)}) ${WORDS[kind]}`;
}

/** Describes a position in the statement log, as in `statement 3 of incarnation 7`. */
export function placeText({ incarnation, number }: PastPlace): string {
  return number === 0
    ? `the boot event of incarnation ${incarnation}`
    : `statement ${number} of incarnation ${incarnation}`;
}

/**
 * Returns the break class for a kind of damage. A lost end is a declared loss (B1), unreadable entries count as a
 * rollback (B2), and entries that contradict the chain count as an unproven head mismatch (B3).
 */
export function damageClass(kind: DamageKind): BreakClass {
  if (kind === 'lost') return 'B1';
  return kind === 'unreadable' ? 'B2' : 'B3';
}

/** Encodes the damage as the body of a `report` statement. */
export function encodeDamage(damage: PastDamage): Uint8Array {
  const { kind, index, place, missing, found } = damage;
  return encodeFields({
    v: 1,
    t: 'past',
    k: kind,
    n: index,
    i: place.incarnation,
    s: place.number,
    d: missing,
    f: found,
  });
}

/** Decodes the body of a `report` statement about damage. Returns undefined for other kinds of report. */
export function decodeDamage(body: Uint8Array): PastDamage | undefined {
  const fields = readFields(body);
  fields.integer('v', 1, 1);
  fields.oneOf('t', ['past']);
  const damage: PastDamage = {
    kind: fields.oneOf('k', KINDS),
    index: fields.integer('n', 0, Number.MAX_SAFE_INTEGER),
    place: {
      incarnation: fields.integer('i', 0, LIMITS.incarnationMax),
      number: fields.integer('s', 0, Number.MAX_SAFE_INTEGER),
    },
    missing: fields.bytes('d', 32),
    found: fields.bytes('f', 32),
  };
  return fields.sound ? damage : undefined;
}
