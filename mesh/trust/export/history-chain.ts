/**
 * The hash chain over an exported history. Each head covers its line, all earlier lines, the base state and both identities. A changed line is detected at that
 * line, or by the document's signature if the later heads were changed too.
 */
import { utf8 } from '#core/bytes/bytes.ts';
import type { CryptoPort } from '#core/crypto/crypto.ts';
import { encodeRmp } from '#core/msgpack/encode.ts';
import type { Aid } from '#mesh/hcth/identity-text.ts';
import { labelled } from '#mesh/hcth/labels.ts';
import type { TrustState } from '../fold.ts';
import { encodeState } from '../history-codec.ts';

const GENESIS = labelled('HCTH1:hist');
const LINK = new Uint8Array([1]);

/**
 * Returns the first head of a history's hash chain: h₀ = SHA-256("HCTH1:hist" 00 ‖ AID of the observer ‖ AID of the
 * peer ‖ RMP of the base).
 */
export function historyGenesis(crypto: CryptoPort, observer: Aid, peer: Aid, base: TrustState): Uint8Array {
  return crypto.sha256(GENESIS, observer, peer, encodeRmp(encodeState(base)));
}

/** Returns the head of a history's hash chain after one more line: hₙ = SHA-256(01 ‖ hₙ₋₁ ‖ line). */
export function historyHead(crypto: CryptoPort, before: Uint8Array, line: string): Uint8Array {
  return crypto.sha256(LINK, before, utf8(line));
}
