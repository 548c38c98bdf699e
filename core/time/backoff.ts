/** Exponential backoff. A caller that wants jitter applies its own random number to the result. */
import type { Millis } from './time.ts';

export interface BackoffPolicy {
  readonly firstMs: Millis;
  /** The longest delay. Default: no limit. */
  readonly maxMs?: Millis;
  /** The factor by which each delay exceeds the previous delay. Default: 2. */
  readonly factor?: number;
}

/** A cap on the exponent, which keeps the delay finite however many retries there are. */
const EXPONENT_MAX = 64;

/** The delay before the next attempt, after `retries` earlier delays. The first delay is that of 0 retries. */
export function backoffMs(retries: number, { firstMs, maxMs = Infinity, factor = 2 }: BackoffPolicy): Millis {
  return Math.min(maxMs, firstMs * factor ** Math.min(retries, EXPONENT_MAX));
}

/** The delay that follows `previousMs`, for a caller that remembers its last delay instead of a count. */
export function nextBackoffMs(previousMs: Millis, maxMs: Millis = Infinity): Millis {
  return backoffMs(1, { firstMs: previousMs, maxMs });
}
