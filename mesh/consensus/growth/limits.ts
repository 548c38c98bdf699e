/** Limits of automatic voter selection. */
export const GROWTH_LIMITS = {
  /** Voter counts that a mesh reaches automatically as eligible nodes join; add more with `robonet voters add`. */
  steps: [1, 3, 5],
  /** Mesh score, in ten-thousandths, below which a voter is demoted. */
  scoreMin: 4_000,
} as const;
