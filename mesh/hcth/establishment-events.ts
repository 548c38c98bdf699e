/**
 * Encodes the two kinds of establishment event: the inception, whose digest is the identity, and the rotation, signed by the key that the previous event
 * committed to. establishment.ts verifies logs of them.
 */
import { concat, u32 } from '#core/bytes/bytes.ts';
import type { CryptoPort, SignKey } from '#core/crypto/crypto.ts';
import type { BindingKind } from './hardware-binding.ts';
import { encodeFields, readFields } from './fields.ts';
import type { Aid } from './identity-text.ts';
import { LABELS, labelled } from './labels.ts';
import { objectDigest, type SignedObject, signObject } from './signed-object.ts';

export type IdentityKind = 'node' | 'operator' | 'cluster' | 'author';

/** How a key was replaced: `planned` with both the old and the next key, or `recovery` with the next key alone. */
export type RotationCause = 'planned' | 'recovery';

export interface Inception {
  readonly kind: 'inception';
  readonly identityKind: IdentityKind;
  /** The identity's first Ed25519 public key, for signatures. */
  readonly signKey: Uint8Array;
  /** The identity's first X25519 public key, which is its static key in Noise handshakes. */
  readonly staticKey: Uint8Array;
  /** SHA-256 of the next Ed25519 public key. */
  readonly nextDigest: Uint8Array;
  readonly binding: { readonly kind: BindingKind; readonly digest: Uint8Array };
  readonly random: Uint8Array;
}

export interface Rotation {
  readonly kind: 'rotation';
  readonly aid: Aid;
  /** The rotation's number, starting at 1. */
  readonly number: number;
  /** Digest of the establishment event before. */
  readonly previous: Uint8Array;
  readonly signKey: Uint8Array;
  readonly staticKey: Uint8Array;
  readonly nextDigest: Uint8Array;
  readonly cause: RotationCause;
  /** The old key's signature over {@link rotationStatement} in a planned rotation; null in a recovery. */
  readonly oldSig: Uint8Array | null;
}

/**
 * A signed event of an identity's key log: its inception or a rotation. It is signed by the key that its body names.
 */
export type EstablishmentEvent = SignedObject;

const IDENTITY_KINDS = ['node', 'operator', 'cluster', 'author'] as const;
const BINDING_KINDS = ['none', 'soft', 'otp', 'tpm'] as const;
const CAUSES = ['planned', 'recovery'] as const;

/** Create the inception event of a new identity. */
export function makeInception(
  crypto: CryptoPort,
  key: SignKey,
  inception: Omit<Inception, 'kind' | 'signKey'>,
): { readonly event: EstablishmentEvent; readonly aid: Aid } {
  const body = encodeFields({
    v: 1,
    t: 'icp',
    kt: inception.identityKind,
    k: key.publicKey,
    x: inception.staticKey,
    n: inception.nextDigest,
    hw: { t: inception.binding.kind, d: inception.binding.digest },
    r: inception.random,
  });
  return { event: signObject(crypto, key, LABELS.inception, body), aid: objectDigest(crypto, LABELS.inception, body) };
}

/** Creates a rotation event. The revealed next key signs it, and the old key signs too unless `old` is null. */
export function makeRotation(
  crypto: CryptoPort,
  revealed: SignKey,
  old: SignKey | null,
  rotation: Omit<Rotation, 'kind' | 'signKey' | 'cause' | 'oldSig'>,
): EstablishmentEvent {
  const body = encodeFields({
    v: 1,
    t: 'rot',
    a: rotation.aid,
    s: rotation.number,
    p: rotation.previous,
    k: revealed.publicKey,
    x: rotation.staticKey,
    n: rotation.nextDigest,
    o:
      old === null
        ? undefined
        : crypto.sign(old, labelled(LABELS.rotation), rotationStatement({ ...rotation, signKey: revealed.publicKey })),
    cause: old === null ? 'recovery' : 'planned',
  });
  return signObject(crypto, revealed, LABELS.rotation, body);
}

/** The bytes that the old key signs in a planned rotation. The layout is fixed, so verification re-encodes nothing. */
export function rotationStatement(
  rotation: Pick<Rotation, 'aid' | 'number' | 'previous' | 'signKey' | 'staticKey' | 'nextDigest'>,
): Uint8Array {
  return concat(
    rotation.aid,
    u32(rotation.number),
    rotation.previous,
    rotation.signKey,
    rotation.staticKey,
    rotation.nextDigest,
  );
}

/** Decodes an inception; undefined if malformed. */
export function decodeInception(body: Uint8Array): Inception | undefined {
  const fields = readFields(body);
  fields.integer('v', 1, 1);
  fields.oneOf('t', ['icp']);
  const hardware = fields.nested('hw');
  const inception: Inception = {
    kind: 'inception',
    identityKind: fields.oneOf('kt', IDENTITY_KINDS),
    signKey: fields.bytes('k', 32),
    staticKey: fields.bytes('x', 32),
    nextDigest: fields.bytes('n', 32),
    binding: { kind: hardware.oneOf('t', BINDING_KINDS), digest: hardware.bytes('d', 32) },
    random: fields.bytes('r', 16),
  };
  return fields.sound && hardware.sound ? inception : undefined;
}

/** Decodes a rotation; undefined if malformed. */
export function decodeRotation(body: Uint8Array): Rotation | undefined {
  const fields = readFields(body);
  fields.integer('v', 1, 1);
  fields.oneOf('t', ['rot']);
  const rotation: Rotation = {
    kind: 'rotation',
    aid: fields.bytes('a', 32),
    number: fields.integer('s', 1, 0xffff),
    previous: fields.bytes('p', 32),
    signKey: fields.bytes('k', 32),
    staticKey: fields.bytes('x', 32),
    nextDigest: fields.bytes('n', 32),
    cause: fields.oneOf('cause', CAUSES),
    oldSig: fields.optional('o', (present) => present.bytes('o', 64)) ?? null,
  };
  return fields.sound ? rotation : undefined;
}
