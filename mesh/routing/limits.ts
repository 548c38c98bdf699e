/** Limits of task placement. */

export const ROUTING_LIMITS = {
  /** Needs and preferences in one request; more are refused. */
  termsMax: 32,
  /** Best candidates that are ranked and shown; the rest are only counted. */
  rankedMax: 16,
  /** Nodes listed with their unmet requirement when none fits, closest first. */
  missesMax: 64,
} as const;
