/**
 * Each slot, a peer gets 16 random bytes that its next checkpoint must echo, so chains cannot be precomputed (D7). An echo is fresh for two slots. A stale one
 * earns nothing and costs nothing, because the network can delay it. One that was never issued is the peer's fault. The caller supplies the random bytes.
 */
import { bytesEqual } from '#core/bytes/bytes.ts';
import { assert } from '#core/errors/assert.ts';
import { HCTH_LIMITS as LIMITS } from './limits.ts';

export const CHALLENGE_BYTES = 16;

/** The value that a checkpoint echoes before any challenge was received. It earns no trust and is no fault. */
export const NO_CHALLENGE = new Uint8Array(CHALLENGE_BYTES);

export type EchoVerdict = 'fresh' | 'stale' | 'never-issued';

/** The challenges issued to one peer in this session and those before, newest last. Owned by the peer's link. */
export class ChallengeBook {
  readonly #issued: { readonly slot: number; readonly challenge: Uint8Array }[] = [];
  #forgotten = false;

  /** Whether the slot has no challenge yet and one should be drawn. */
  isDue(slot: number): boolean {
    const newest = this.#issued.at(-1);
    return newest === undefined || newest.slot < slot;
  }

  /** Note a challenge as issued in a slot; slots never go back. */
  issue(slot: number, challenge: Uint8Array): void {
    assert(challenge.length === CHALLENGE_BYTES, 'a challenge has 16 bytes');
    assert((this.#issued.at(-1)?.slot ?? slot) <= slot, 'slots never go back');
    this.#issued.push({ slot, challenge });
    if (this.#issued.length > LIMITS.challengesRememberedMax) {
      this.#issued.shift();
      this.#forgotten = true;
    }
  }

  /** The newest challenge, which is the one to send to the peer; undefined before the first. */
  get newest(): Uint8Array | undefined {
    return this.#issued.at(-1)?.challenge;
  }

  /**
   * Classifies the challenge that a checkpoint echoed in `slot`. Once old challenges have been forgotten, an unknown
   * echo counts as stale rather than never issued.
   */
  judge(echo: Uint8Array, slot: number): EchoVerdict {
    if (bytesEqual(echo, NO_CHALLENGE)) return 'stale';
    const found = this.#issued.find((issued) => bytesEqual(issued.challenge, echo));
    if (found === undefined) return this.#forgotten ? 'stale' : 'never-issued';
    return slot - found.slot < LIMITS.challengeSlotsFresh ? 'fresh' : 'stale';
  }
}
