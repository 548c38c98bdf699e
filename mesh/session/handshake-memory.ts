/**
 * Remembers the peers' ephemeral keys of completed handshakes, and this node's own keys, to identify replays and
 * reflections. Such a handshake would fail anyway; this check saves the Diffie-Hellman and gives an exact report. The
 * oldest keys are evicted.
 */
import { hex } from '#core/bytes/bytes.ts';
import type { Millis } from '#core/time/time.ts';
import { SESSION_LIMITS as LIMITS } from './limits.ts';

/** When and from where a handshake was seen first. */
export interface Sighting {
  /** The wall-clock time of the handshake. */
  readonly at: Millis;
  readonly source: string;
}

/** How a peer's ephemeral key was seen before. */
export type Recognized = { readonly kind: 'replayed'; readonly first: Sighting } | { readonly kind: 'reflected' };

export class HandshakeMemory {
  readonly #completed = new Map<string, Sighting>();
  readonly #own = new Set<string>();

  /** Records an ephemeral key that this node sends. */
  ours(ephemeral: Uint8Array): void {
    forgetOldest(this.#own, LIMITS.handshakesRememberedMax);
    this.#own.add(hex(ephemeral));
  }

  /**
   * Records the peer's ephemeral key of a completed handshake. A flood completes no handshakes, so it evicts nothing.
   */
  completed(ephemeral: Uint8Array, sighting: Sighting): void {
    forgetOldest(this.#completed, LIMITS.handshakesRememberedMax);
    this.#completed.set(hex(ephemeral), sighting);
  }

  /** Returns whether this key is replayed or reflected, or undefined if it was not seen before. */
  recognize(ephemeral: Uint8Array): Recognized | undefined {
    const key = hex(ephemeral);
    if (this.#own.has(key)) return { kind: 'reflected' };
    const first = this.#completed.get(key);
    return first === undefined ? undefined : { kind: 'replayed', first };
  }
}

function forgetOldest(
  keys: { readonly size: number; keys(): Iterable<string>; delete(key: string): boolean },
  max: number,
): void {
  if (keys.size < max) return;
  for (const key of keys.keys()) {
    keys.delete(key);
    return;
  }
}
