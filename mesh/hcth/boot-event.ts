/**
 * The boot event: the first signed statement of an incarnation. Its incarnation and nonce scope all later sequence numbers and statements. It also records the
 * node's previous boot and statement, why it started, and its software version.
 */
import { bytesEqual } from '#core/bytes/bytes.ts';
import type { CryptoPort, SignKey } from '#core/crypto/crypto.ts';
import { NO_ANCHOR } from './chain.ts';
import type { KeyHistory } from './establishment.ts';
import { encodeFields, readFields } from './fields.ts';
import type { Aid } from './identity-text.ts';
import { LABELS } from './labels.ts';
import { HCTH_LIMITS as LIMITS } from './limits.ts';
import { objectDigest, type SignedObject, signObject, verifyObject } from './signed-object.ts';

/** Why a node started an incarnation. */
export type StartReason = 'first' | 'start' | 'restore' | 'unreadable' | 'clock-jump';

export interface Boot {
  readonly aid: Aid;
  readonly incarnation: number;
  readonly nonce: Uint8Array;
  /** Digest of the last establishment event known at boot. */
  readonly establishmentHead: Uint8Array;
  /** Digest of the last own boot event known at boot; 32 zero bytes for none. */
  readonly previousBoot: Uint8Array;
  /** Digest of the last own statement known at boot; 32 zero bytes for none. */
  readonly previousStatement: Uint8Array;
  /** `drill` marks a temporary copy of the key, whose boot event opens no link and is no evidence (H-65). */
  readonly why: StartReason | 'drill';
  /** The software and its version, for display. */
  readonly software: string;
}

const START_REASONS = ['first', 'start', 'restore', 'unreadable', 'clock-jump', 'drill'] as const;

/** Signs the boot event of an incarnation. Call it only after the incarnation number is durable. */
export function makeBoot(crypto: CryptoPort, key: SignKey, boot: Boot): SignedObject {
  const body = encodeFields({
    v: 1,
    t: 'boot',
    a: boot.aid,
    i: boot.incarnation,
    c: boot.nonce,
    pe: boot.establishmentHead,
    pb: boot.previousBoot,
    ps: boot.previousStatement,
    why: boot.why,
    sw: boot.software,
  });
  return signObject(crypto, key, LABELS.boot, body);
}

/** Decodes a boot event; undefined if malformed. */
export function decodeBoot(body: Uint8Array): Boot | undefined {
  const fields = readFields(body);
  fields.integer('v', 1, 1);
  fields.oneOf('t', ['boot']);
  const boot: Boot = {
    aid: fields.bytes('a', 32),
    incarnation: fields.integer('i', 1, LIMITS.incarnationMax),
    nonce: fields.bytes('c', 16),
    establishmentHead: fields.bytes('pe', 32),
    previousBoot: fields.bytes('pb', 32),
    previousStatement: fields.bytes('ps', 32),
    why: fields.oneOf('why', START_REASONS),
    software: fields.text('sw', 64),
  };
  return fields.sound ? boot : undefined;
}

/**
 * Verifies and decodes a boot event. Returns undefined unless it belongs to this identity and is signed with the given
 * key. The boot event of a drill is valid only with `acceptsDrill`.
 */
export function verifyBoot(
  crypto: CryptoPort,
  identity: { readonly aid: Aid; readonly signKey: Uint8Array },
  object: SignedObject,
  { acceptsDrill = false } = {},
): Boot | undefined {
  if (!verifyObject(crypto, identity.signKey, LABELS.boot, object)) return undefined;
  const boot = decodeBoot(object.body);
  if (boot?.why === 'drill' && !acceptsDrill) return undefined;
  return boot !== undefined && crypto.equal(boot.aid, identity.aid) ? boot : undefined;
}

/** Verifies a boot event with the key of the establishment event that it names, because a stored one may predate the latest rotation. */
export function openBoot(
  crypto: CryptoPort,
  identity: KeyHistory & { readonly digests: readonly Uint8Array[] },
  object: SignedObject,
): Boot | undefined {
  for (const [event, signKey] of identity.signKeys.entries()) {
    const boot = verifyBoot(crypto, { aid: identity.aid, signKey }, object);
    if (boot !== undefined)
      return bytesEqual(boot.establishmentHead, identity.digests[event] ?? NO_ANCHOR) ? boot : undefined;
  }
  return undefined;
}

/** Returns the digest by which the next boot event refers to this one. */
export function bootDigest(crypto: CryptoPort, object: SignedObject): Uint8Array {
  return objectDigest(crypto, LABELS.boot, object.body);
}
