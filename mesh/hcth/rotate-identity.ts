/**
 * Rotates an identity's key: the committed next key becomes current, with a new static key and a commitment to a new next key. In a planned rotation the old
 * key also signs; in a recovery it does not, because it may be stolen or lost. The AID and its trust remain. The caller supplies the random bytes, and persists
 * the result before announcing it.
 */
import { bytesEqual } from '#core/bytes/bytes.ts';
import type { CryptoPort, SignKey } from '#core/crypto/crypto.ts';
import { assert } from '#core/errors/assert.ts';
import { type EstablishmentEvent, makeRotation } from './establishment-events.ts';
import { type Established, extendEstablishment } from './establishment.ts';
import type { Identity, IdentitySecrets } from './identity-file.ts';
import { HCTH_LIMITS as LIMITS } from './limits.ts';
import { type NextKey, nextKeyFingerprint } from './next-key.ts';
import { fingerprintOf } from './identity-text.ts';

/** The number of random bytes that a rotation needs: 32 each for the new static key and the new next key. */
export const ROTATION_RANDOM_BYTES = 64;

/** The identity after a rotation, its stored form, and the event to send to peers. */
export interface Rotated {
  readonly kind: 'rotated';
  readonly identity: Identity;
  readonly secrets: IdentitySecrets;
  readonly event: EstablishmentEvent;
}

/** The reason why a key rotation was refused. */
export type RotationRefusal = {
  readonly kind: 'refused';
  /**
   * `worn-out`: the identity's key log has reached its limit of 64 events. `wrong-key`: the key is not the next key
   * that the identity committed to.
   */
  readonly because: 'worn-out' | 'wrong-key';
  readonly why: string;
};

/** Returns why a key is not the next key that the identity has committed to, or undefined if it is. */
export function nextKeyFault(crypto: CryptoPort, before: Established, key: NextKey): string | undefined {
  if (!bytesEqual(before.aid.subarray(0, key.aidPrefix.length), key.aidPrefix))
    return `it is the next key of ${nextKeyFingerprint(key)}, not of ${fingerprintOf(before.aid)}`;
  if (bytesEqual(crypto.sha256(crypto.signKey(key.seed).publicKey), before.nextDigest)) return undefined;
  const used = key.rotation <= before.rotations;
  return used
    ? `it was for rotation ${key.rotation}, and this identity has had ${before.rotations}`
    : `it is for rotation ${key.rotation}; the identity's log known here ends at rotation ${before.rotations} and commits to another key`;
}

/** Rotates an identity to its next key. `old` is the current key for a planned rotation, and null for a recovery. */
export function rotateIdentity(
  crypto: CryptoPort,
  before: Established,
  nextSeed: Uint8Array,
  old: SignKey | null,
  random: Uint8Array,
): Rotated | RotationRefusal {
  assert(random.length === ROTATION_RANDOM_BYTES, `a rotation takes ${ROTATION_RANDOM_BYTES} random bytes`);
  if (before.events.length >= LIMITS.establishmentLogEventsMax)
    return {
      kind: 'refused',
      because: 'worn-out',
      why: `the identity has been rotated ${before.rotations} times, which is the limit`,
    };
  const signKey = crypto.signKey(nextSeed);
  if (!bytesEqual(crypto.sha256(signKey.publicKey), before.nextDigest))
    return { kind: 'refused', because: 'wrong-key', why: 'the key is not the one that the identity has committed to' };
  const staticSecret = random.slice(0, 32);
  const seedAfter = random.slice(32, 64);
  const staticKey = crypto.dhKey(staticSecret);
  const event = makeRotation(crypto, signKey, old, {
    aid: before.aid,
    number: before.rotations + 1,
    previous: before.head,
    staticKey: staticKey.publicKey,
    nextDigest: crypto.sha256(crypto.signKey(seedAfter).publicKey),
  });
  const verdict = extendEstablishment(crypto, before, event);
  assert(verdict.kind === 'valid', 'a new rotation continues the log it was made for');
  const { established } = verdict;
  return {
    kind: 'rotated',
    identity: { established, signKey, staticKey, nextSeed: seedAfter, nextKeyPlace: null },
    secrets: {
      establishment: established.events,
      signSeed: nextSeed.slice(),
      staticSecret,
      nextSeed: seedAfter,
      nextKeyPlace: null,
    },
    event,
  };
}
