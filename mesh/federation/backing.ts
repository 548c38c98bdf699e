/**
 * Whoever stands at the border of a mesh shows that most of its voters stand behind it now: they sign a number that the
 * other side has just drawn. So nothing that a former gateway kept is worth anything, and no clock has to be right.
 */
import type { CryptoPort, SignKey } from '#core/crypto/crypto.ts';
import type { Aid } from '#mesh/hcth/identity-text.ts';
import { LABELS, labelled } from '#mesh/hcth/labels.ts';
import { type SiteKeys, type SiteSignature, speaksFor } from './site-keys.ts';

/** What a voter is asked to stand behind. */
export interface Stand {
  /** Identity of the connection's end; a new one for each run, which belongs to no member. */
  readonly line: Aid;
  /** The site on the other side. */
  readonly to: Aid;
  /** Drawn by the other side for this connection; 32 bytes. */
  readonly challenge: Uint8Array;
}

function partsOf(seats: Pick<SiteKeys, 'site' | 'digest'>, { line, to, challenge }: Stand): readonly Uint8Array[] {
  return [labelled(LABELS.backing), seats.site, seats.digest, line, to, challenge];
}

/** A seat stands behind it. */
export function signStand(crypto: CryptoPort, key: SignKey, seats: SiteKeys, stand: Stand): Uint8Array {
  return crypto.sign(key, ...partsOf(seats, stand));
}

/** Whether enough seats of the site do. */
export function isBacked(crypto: CryptoPort, seats: SiteKeys, stand: Stand, words: readonly SiteSignature[]): boolean {
  return speaksFor(crypto, seats, words, ...partsOf(seats, stand));
}
