/**
 * A gateway proves that it represents its mesh with a majority of the voters' signatures over the peer's fresh challenge. A former gateway's signatures are
 * therefore useless, and no clock is needed.
 */
import type { CryptoPort, SignKey } from '#core/crypto/crypto.ts';
import type { Aid } from '#mesh/hcth/identity-text.ts';
import { LABELS, labelled } from '#mesh/hcth/labels.ts';
import { type SiteKeys, type SiteSignature, speaksFor } from './site-keys.ts';

/** The statement that a voter signs to confirm that the gateway represents the mesh on one connection. */
export interface Stand {
  /** The gateway's ephemeral identity for this run. */
  readonly line: Aid;
  /** The site on the other side. */
  readonly to: Aid;
  /** The 32 random bytes that the other side chose for this connection. */
  readonly challenge: Uint8Array;
}

function partsOf(seats: Pick<SiteKeys, 'site' | 'digest'>, { line, to, challenge }: Stand): readonly Uint8Array[] {
  return [labelled(LABELS.backing), seats.site, seats.digest, line, to, challenge];
}

/** Signs, with one voter's site key, the statement that the gateway represents the mesh on a connection. */
export function signStand(crypto: CryptoPort, key: SignKey, seats: SiteKeys, stand: Stand): Uint8Array {
  return crypto.sign(key, ...partsOf(seats, stand));
}

export function isBacked(crypto: CryptoPort, seats: SiteKeys, stand: Stand, words: readonly SiteSignature[]): boolean {
  return speaksFor(crypto, seats, words, ...partsOf(seats, stand));
}
