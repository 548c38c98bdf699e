/**
 * The smallest and largest value of each numeric user setting. They are kept apart from the schemas, because every
 * command loads this file.
 */
export const RANGES = {
  pauseMs: [300, 15_000],
  rate: [50, 200],
  timeLimitMs: [3_000, 600_000],
  scanMs: [300, 30_000],
} as const;
