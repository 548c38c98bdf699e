/**
 * Notices that one identity is on two machines. The two signed boot events prove only two incarnations, which any restart produces. That both run at the same
 * time is the observer's claim, unless the reader has a live link to the older one: a single machine ends an incarnation before it starts the next.
 */
import { bytesEqual, hex } from '#core/bytes/bytes.ts';
import type { CryptoPort } from '#core/crypto/crypto.ts';
import type { Millis } from '#core/time/time.ts';
import { type Boot, bootDigest, verifyBoot } from './boot-event.ts';
import type { EstablishmentEvent } from './establishment-events.ts';
import { type Established, verifyEstablishment } from './establishment.ts';
import { encodeFields, Fields, readFields } from './fields.ts';
import type { Aid } from './identity-text.ts';
import { HCTH_LIMITS as LIMITS } from './limits.ts';
import { encodeObject } from './peer-record.ts';
import type { SignedObject } from './signed-object.ts';

/** One of the two machines that use the same identity, as the reporting node saw it. */
export interface Holder {
  readonly boot: SignedObject;
  /** The network address from which the machine connected; null if unknown. */
  readonly address: string | null;
  /** The machine's MAC addresses, as it reported them or as the observer's neighbour table had them. */
  readonly macs: readonly string[];
}

/**
 * A report that two machines use one identity. The first of `holders` was connected first, and the second appeared
 * later.
 */
export interface ConflictNotice {
  readonly aid: Aid;
  readonly establishment: readonly EstablishmentEvent[];
  readonly holders: readonly [Holder, Holder];
  /** When the conflict was seen, by the observer's wall clock. */
  readonly at: Millis;
}

/** A holder whose boot event has been verified. */
export interface KnownHolder extends Holder {
  readonly meaning: Boot;
  readonly digest: Uint8Array;
}

export interface VerifiedNotice {
  readonly aid: Aid;
  readonly established: Established;
  readonly holders: readonly [KnownHolder, KnownHolder];
  readonly at: Millis;
}

/** A boot's display name: its incarnation and a prefix of its nonce. */
export function bootName(boot: { readonly incarnation: number; readonly nonce: Uint8Array }): string {
  return `${boot.incarnation}-${hex(boot.nonce.subarray(0, 4))}`;
}

export function encodeNotice(notice: ConflictNotice): Uint8Array {
  return encodeFields({
    v: 1,
    a: notice.aid,
    e: notice.establishment.map(encodeObject),
    h: notice.holders.map(({ boot, address, macs }) => ({
      b: encodeObject(boot),
      ad: address ?? '',
      m: [...macs].slice(0, LIMITS.holderMacsMax),
    })),
    at: Math.max(0, Math.floor(notice.at)),
  });
}

/** Decodes an identity conflict notice without verifying it. Returns undefined if it is malformed. */
export function decodeNotice(bytes: Uint8Array): ConflictNotice | undefined {
  if (bytes.length > LIMITS.noticeBytesMax) return undefined;
  const fields = readFields(bytes);
  fields.integer('v', 1, 1);
  const aid = fields.bytes('a', 32);
  const establishment = fields
    .list('e', LIMITS.establishmentLogEventsMax)
    .map((value) => object(fields, new Fields(value)));
  const [first, second] = fields.list('h', 2).map((value) => holder(fields, new Fields(value)));
  const at = fields.integer('at', 0, Number.MAX_SAFE_INTEGER);
  return fields.sound && first !== undefined && second !== undefined
    ? { aid, establishment, holders: [first, second], at }
    : undefined;
}

function holder(outer: Fields, fields: Fields): Holder {
  const boot = object(outer, fields.nested('b'));
  const address = fields.text('ad', 64);
  const macs = fields
    .list('m', LIMITS.holderMacsMax)
    .map((mac) => (typeof mac === 'string' && /^[0-9a-f:]{1,23}$/.test(mac) ? mac : undefined));
  outer.require(fields.sound && !macs.includes(undefined), 'a holder is malformed');
  return { boot, address: address === '' ? null : address, macs: macs.filter((mac) => mac !== undefined) };
}

function object(outer: Fields, fields: Fields): SignedObject {
  const signed = { body: fields.blob('b', LIMITS.signedBodyBytesMax), sig: fields.bytes('s', 64) };
  outer.require(fields.sound, 'a signed object is malformed');
  return signed;
}

/**
 * Decodes a conflict notice and runs the checks that need no local knowledge: it must hold two different boot events,
 * both signed by the identity (H-41). Returns undefined if it is invalid.
 */
export function verifyNotice(crypto: CryptoPort, bytes: Uint8Array): VerifiedNotice | undefined {
  const notice = decodeNotice(bytes);
  const log = notice === undefined ? undefined : verifyEstablishment(crypto, notice.establishment);
  if (notice === undefined || log?.kind !== 'valid' || !bytesEqual(log.established.aid, notice.aid)) return undefined;
  const [first, second] = notice.holders.map((one) => known(crypto, log.established, one));
  if (first === undefined || second === undefined || bytesEqual(first.digest, second.digest)) return undefined;
  return { aid: notice.aid, established: log.established, holders: [first, second], at: notice.at };
}

function known(crypto: CryptoPort, established: Established, one: Holder): KnownHolder | undefined {
  const meaning = verifyBoot(crypto, established, one.boot);
  return meaning === undefined ? undefined : { ...one, meaning, digest: bootDigest(crypto, one.boot) };
}

/**
 * Whether a live link to `live` and the other boot event prove two machines. They do if the other has a higher incarnation; otherwise it may be the same
 * machine's past.
 */
export function provesTwoHolders(live: Boot, other: Boot): boolean {
  return other.incarnation > live.incarnation;
}
