/**
 * Detects that most members respond slowly, as on a saturated network. Fixed timeouts would then cause false
 * suspicions, whose gossip, refutations and new links add to the load and keep the mesh from recovering. Only this
 * node's own measurements count, and one or two slow members change nothing.
 */
import type { Millis } from '#core/time/time.ts';
import { SWIM_LIMITS as LIMITS } from './limits.ts';

export class Congestion {
  /** The oldest unanswered probe on each link. */
  readonly #pending = new Map<string, { readonly number: number; readonly at: Millis }>();
  /** The round-trip times of the members that responded last, oldest first. */
  #samples: readonly { readonly id: string; readonly roundTripMs: Millis; readonly at: Millis }[] = [];

  probed(id: string, number: number, now: Millis): void {
    if (!this.#pending.has(id)) this.#pending.set(id, { number, at: now });
  }

  answered(id: string, number: number, now: Millis): void {
    const pending = this.#pending.get(id);
    if (pending === undefined) return;
    // Clear the pending probe on any response, so that a lost probe does not stay pending forever.
    this.#pending.delete(id);
    if (pending.number !== number) return;
    const others = this.#samples.filter((sample) => sample.id !== id);
    this.#samples = [...others, { id, roundTripMs: now - pending.at, at: now }].slice(-LIMITS.congestionSamples);
  }

  unlinked(id: string): void {
    this.#pending.delete(id);
  }

  /**
   * Returns the factor for timeouts and gossip intervals: the median round trip in units of `congestionStepMs`, and at
   * least 1.
   */
  factor(now: Millis): number {
    const slow = this.#samples.filter(
      ({ roundTripMs, at }) => roundTripMs > LIMITS.congestionStepMs && now - at < LIMITS.congestionMs,
    );
    const median = slow.map(({ roundTripMs }) => roundTripMs).sort((a, b) => b - a)[
      Math.floor(LIMITS.congestionSamples / 2)
    ];
    return median === undefined ? 1 : Math.min(LIMITS.congestionFactorMax, Math.ceil(median / LIMITS.congestionStepMs));
  }
}
