/** Bounds of the growth of the electorate. */
export const GROWTH_LIMITS = {
  /** Voters that a mesh gives itself, by how many machines could vote; more are given by command. */
  steps: [1, 3, 5],
  /** Mesh score, in ten-thousandths, below which a vote is taken back. */
  scoreMin: 4_000,
} as const;
