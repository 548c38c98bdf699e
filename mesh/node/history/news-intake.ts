/** Deduplicates and rate-limits the proofs and conflict notices from members, before they are verified. */
import type { Millis } from '#core/time/time.ts';
import type { AidText } from '#mesh/hcth/identity-text.ts';
import { TokenBucket } from '#mesh/session/token-bucket.ts';
import { SWARM_LIMITS as LIMITS } from '#mesh/node/state/limits.ts';

export class NewsIntake {
  /** The names of the items already processed, valid or not. */
  readonly #seen = new Set<string>();
  readonly #budgets = new Map<AidText, TokenBucket>();

  /** Whether to process an item: its name is new, and its sender is within the rate limit. */
  admits(from: AidText, name: string, now: Millis): boolean {
    if (this.#seen.has(name)) return false;
    let budget = this.#budgets.get(from);
    if (budget === undefined) {
      budget = new TokenBucket(LIMITS.proofsPerSecond, LIMITS.proofsBurst, now);
      this.#budgets.set(from, budget);
    }
    if (!budget.take(1, now)) return false;
    if (this.#seen.size >= LIMITS.proofsSeenMax) this.#seen.clear();
    this.#seen.add(name);
    return true;
  }
}
