/** Limits of task placement. */

export const ROUTING_LIMITS = {
  /** The most needs and preferences in one placement request; more are refused. */
  termsMax: 32,
  /** The most candidate nodes that are ranked and shown; the rest are only counted. */
  rankedMax: 16,
  /** The most nodes that are listed with their unmet requirements when no node fits, closest first. */
  missesMax: 64,
} as const;
