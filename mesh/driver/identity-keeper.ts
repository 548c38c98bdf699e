/**
 * Manages a running node's identity file: opening it, rotating its key and deleting the next key. Every change replaces the file atomically and durably before
 * it is announced.
 */
import * as fs from 'node:fs';
import { bytesEqual, hex } from '#core/bytes/bytes.ts';
import type { CryptoPort } from '#core/crypto/crypto.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import type { DiskCalls } from '#core/node/disk.ts';
import type { Entropy } from '#core/random/random.ts';
import type { EstablishmentEvent } from '#mesh/hcth/establishment-events.ts';
import { type Established, relateEstablishment } from '#mesh/hcth/establishment.ts';
import { type Identity, type NextKeyPlace, sealIdentity, secretsOf } from '#mesh/hcth/identity-file.ts';
import { fingerprintOf } from '#mesh/hcth/identity-text.ts';
import { type NextKey, nextKeyText } from '#mesh/hcth/next-key.ts';
import { nextKeyFault, rotateIdentity, ROTATION_RANDOM_BYTES } from '#mesh/hcth/rotate-identity.ts';
import { IdentityFiles, wipe } from './identity-files.ts';
import { bindingFor, type BindingSource } from './identity-store.ts';

/** Where the key of the next rotation is, as this device knows it. */
export type NextKeyWhere =
  | { readonly where: 'device'; readonly rotation: number; readonly digest: string }
  | { readonly where: 'away'; readonly rotation: number; readonly digest: string; readonly place: NextKeyPlace | null };

/** A completed rotation, to be announced. */
export interface RotationDone {
  readonly event: EstablishmentEvent;
  readonly number: number;
}

export class IdentityKeeper {
  readonly #files: IdentityFiles;
  readonly #crypto: CryptoPort;
  readonly #entropy: Entropy;
  readonly #source: BindingSource;
  readonly #calls: DiskCalls;
  #identity: Identity;

  constructor(options: {
    readonly folder: string;
    readonly crypto: CryptoPort;
    readonly entropy: Entropy;
    readonly source: BindingSource;
    readonly identity: Identity;
    readonly calls?: DiskCalls;
  }) {
    this.#files = new IdentityFiles(options.folder, options.calls ?? fs);
    this.#crypto = options.crypto;
    this.#entropy = options.entropy;
    this.#source = options.source;
    this.#identity = options.identity;
    this.#calls = options.calls ?? fs;
  }

  get identity(): Identity {
    return this.#identity;
  }

  get nextKey(): NextKeyWhere {
    const { established, nextSeed, nextKeyPlace } = this.#identity;
    const common = { rotation: established.rotations + 1, digest: hex(established.nextDigest) };
    return nextSeed === null ? { where: 'away', ...common, place: nextKeyPlace } : { where: 'device', ...common };
  }

  /** Returns the key for the next rotation as text. Throws a fault if that key is no longer on this device. */
  nextKeyText(): string {
    const { established, nextSeed } = this.#identity;
    if (nextSeed === null)
      throw new Fault(
        ERROR_CODE.nextKeyMissing,
        `the next key of ${fingerprintOf(established.aid)} is ${placeWords(this.nextKey)}`,
      );
    return nextKeyText(this.#crypto, established.aid, established.rotations + 1, nextSeed);
  }

  /** Deletes the local next key after it has been stored elsewhere. `digest` identifies the key, so that a later one is not deleted. */
  async letNextKeyGo(digest: string, place: NextKeyPlace): Promise<void> {
    if (digest !== this.nextKey.digest)
      throw new Fault(
        ERROR_CODE.wrongNextKey,
        `the key with the digest ${digest.slice(0, 16)}… is not the next key of this machine`,
        {
          effect: 'Nothing was deleted.',
          changedNothing: true,
          next: 'The identity may have been rotated since: export the next key again.',
        },
      );
    await this.#store({ ...this.#identity, nextSeed: null, nextKeyPlace: place }, 'wipe former');
  }

  /**
   * Validates a key rotation without performing it, and returns the seed of the new key. Throws if the rotation is not
   * possible.
   */
  plan(given: NextKey | null, log: Established = this.#identity.established): Uint8Array {
    const wrong = given === null ? undefined : nextKeyFault(this.#crypto, log, given);
    if (wrong !== undefined) throw new Fault(ERROR_CODE.wrongNextKey, wrong);
    const seed = given?.seed ?? this.#identity.nextSeed;
    if (seed === null)
      throw new Fault(
        ERROR_CODE.nextKeyMissing,
        `the next key of ${fingerprintOf(log.aid)} is ${placeWords(this.nextKey)}`,
      );
    return seed;
  }

  /** Whether the given key is the current key, which means that its rotation has already happened. */
  holds(given: NextKey | null): boolean {
    return given !== null && bytesEqual(this.#crypto.signKey(given.seed).publicKey, this.#identity.signKey.publicKey);
  }

  /** Returns `log` if it is this identity's and extends the local one; otherwise null. */
  newer(log: Established | null): Established | null {
    const { established } = this.#identity;
    if (log === null || !bytesEqual(log.aid, established.aid)) return null;
    return relateEstablishment(established, log).kind === 'theirs-longer' ? log : null;
  }

  /**
   * Rotates the identity with this key log, or takes it over in a recovery. The result is on disk on return. A different previous identity is discarded, but
   * its incarnation counter continues.
   */
  async rotate(before: Established, given: NextKey | null, recovery: boolean): Promise<RotationDone> {
    return this.#rotate(before, this.plan(given, before), recovery ? null : this.#identity.signKey);
  }

  async #rotate(before: Established, seed: Uint8Array, old: Identity['signKey'] | null): Promise<RotationDone> {
    const rotated = rotateIdentity(this.#crypto, before, seed, old, this.#entropy(ROTATION_RANDOM_BYTES));
    if (rotated.kind === 'refused')
      throw new Fault(
        rotated.because === 'worn-out' ? ERROR_CODE.rotationsExhausted : ERROR_CODE.wrongNextKey,
        rotated.why,
      );
    await this.#store(rotated.identity, 'keep former');
    return { event: rotated.event, number: rotated.identity.established.rotations };
  }

  /**
   * Encrypts and stores the identity. `former` selects whether the replaced file's contents are overwritten, which is
   * worth a write only if they hold a key that must leave the device.
   */
  async #store(identity: Identity, former: 'wipe former' | 'keep former'): Promise<void> {
    const file = this.#files.read();
    const binding = await bindingFor(this.#source, file);
    const sealed = sealIdentity(
      this.#crypto,
      secretsOf(identity),
      identity.established.aid,
      binding,
      this.#entropy(12),
    );
    this.#files.eraseCopy();
    const wiped = former === 'wipe former' ? this.#openFormer() : null;
    try {
      this.#files.replace(sealed);
      if (wiped !== null) wipe(wiped, file?.length ?? 0, this.#calls);
      this.#files.updateCopy(sealed);
      this.#identity = identity;
    } finally {
      if (wiped !== null) this.#calls.closeSync(wiped);
    }
  }

  #openFormer(): number | null {
    try {
      return this.#calls.openSync(this.#files.path, fs.constants.O_WRONLY | fs.constants.O_NOFOLLOW);
    } catch (error) {
      if (error instanceof Error && 'code' in error && error.code === 'ENOENT') return null;
      throw error;
    }
  }
}

function placeWords(next: NextKeyWhere): string {
  if (next.where === 'device') return 'on this machine';
  return next.place === null
    ? 'not on this machine'
    : `not on this machine: it was ${next.place.how} (${next.place.place})`;
}
