/** Limits of automatic voter selection. */
export const GROWTH_LIMITS = {
  /** Voter counts that a mesh reaches automatically as eligible nodes join; add more with `robonet voters add`. */
  steps: [1, 3, 5],
  /** Mesh score, in ten-thousandths, below which a voter is demoted. */
  scoreMin: 4_000,
  /**
   * The memory below which a node becomes a voter only if no better node can. Boards with 512 MB are below it, and
   * those with 1 GB above.
   */
  memoryBytesMin: 640 * 1_024 * 1_024,
} as const;
