/**
 * Keeps a snapshot download to one source at a time. Every connected member offers its snapshot to an observer that
 * lags.
 */
import { nextBackoffMs } from '#core/time/backoff.ts';
import { type Millis, NEVER } from '#core/time/time.ts';
import { LOG_LIMITS as LIMITS } from '../limits.ts';

export class SnapshotSource {
  /** When the download counts as stalled, or has ended. */
  wakeAt: Millis = NEVER;
  /** The piece that was last requested. */
  #awaited: { readonly peer: string; readonly index: number; readonly offset: number } | null = null;
  /** The members whose snapshot offers were ignored because a download from another member was in progress. */
  readonly #passedOver = new Set<string>();
  #stallTimeoutMs: Millis = LIMITS.fetchMsMin;
  #turnEndsAt: Millis = NEVER;

  /**
   * Whether this peer has already offered its snapshot during the current download. Fetching from it again would only
   * repeat its first piece.
   */
  hasOfferOf(peer: string): boolean {
    return this.#awaited !== null && (this.#awaited.peer === peer || this.#passedOver.has(peer));
  }

  /**
   * Whether to use a received snapshot piece. False for a piece from a member other than the current source, and for a
   * repeated piece. A piece of a newer snapshot from the source is accepted.
   */
  accepts(peer: string, piece: { readonly index: number; readonly offset: number }): boolean {
    const awaited = this.#awaited;
    if (awaited === null) return true;
    if (peer === awaited.peer) return piece.index > awaited.index || piece.offset === awaited.offset;
    this.#passedOver.add(peer);
    return false;
  }

  requested(peer: string, next: { readonly index: number; readonly offset: number }, now: Millis): void {
    // One source gets a limited time, so that a slow source cannot block the others.
    if (this.#awaited === null) this.#turnEndsAt = now + LIMITS.snapshotTurnMs;
    this.#awaited = { peer, ...next };
    this.wakeAt = Math.min(this.#turnEndsAt, now + this.#stallTimeoutMs);
  }

  /**
   * Records that the download is complete. The other members are asked shortly afterwards, in case the snapshot is
   * refused.
   */
  completed(now: Millis): void {
    this.#awaited = null;
    this.#stallTimeoutMs = LIMITS.fetchMsMin;
    this.wakeAt = now + LIMITS.fetchMsMin;
  }

  /**
   * Gives up the current source and returns the members to ask again. Call it at `wakeAt`. After a stall the next
   * timeout is longer, because the link may just be slow.
   */
  release(): readonly string[] {
    const peers = [...this.#passedOver];
    if (this.#awaited !== null) {
      peers.push(this.#awaited.peer);
      this.#stallTimeoutMs = nextBackoffMs(this.#stallTimeoutMs, LIMITS.snapshotStallMsMax);
    }
    this.#awaited = null;
    this.#passedOver.clear();
    this.wakeAt = NEVER;
    return peers;
  }
}
