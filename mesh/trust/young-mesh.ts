/**
 * θ_eff, the score needed to approve in a young mesh. No member can earn 0.60 within an hour, so the threshold grows with the mesh's age: min(0.60,
 * 80 % of S*(age)). Founders meet it from the start, and later members lag behind them.
 */
import type { Millis } from '#core/time/time.ts';
import type { TrustProfile } from './profiles.ts';
import { perfectScore, type Score } from './score.ts';

/** The score that a voter needs to approve, once the mesh is old enough for members to have earned it. */
export const APPROVE_SCORE_MIN: Score = 6_000;

export function thetaEffective(meshAgeMs: Millis, profile: TrustProfile): Score {
  return Math.min(APPROVE_SCORE_MIN, Math.floor((perfectScore(meshAgeMs, profile) * 4) / 5));
}
