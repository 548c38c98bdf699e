/**
 * Remembers the ephemeral keys of completed handshakes and this node's own, to identify replays and reflections. The handshake would fail on them anyway; this
 * saves the Diffie-Hellman and gives an exact report. The oldest are evicted.
 */
import { hex } from '#core/bytes/bytes.ts';
import type { Millis } from '#core/time/time.ts';
import { SESSION_LIMITS as LIMITS } from './limits.ts';

/** When and from where a handshake was seen first. */
export interface Sighting {
  /** Wall clock. */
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

  /** Records the peer's key of a completed handshake. A flood completes none, so it evicts nothing. */
  completed(ephemeral: Uint8Array, sighting: Sighting): void {
    forgetOldest(this.#completed, LIMITS.handshakesRememberedMax);
    this.#completed.set(hex(ephemeral), sighting);
  }

  /** Whether this key was seen before, and as what. */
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
