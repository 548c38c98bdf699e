/**
 * Trust levels T0 to T4. A level is reached at its threshold and left 0.05 below it, so that it does not flap. Frozen, contested and convicted peers get no
 * such hysteresis.
 */
import type { Score } from './score.ts';

/** A trust level, from 0 (T0, stranger) to 4 (T4, core). */
export type TrustLevel = 0 | 1 | 2 | 3 | 4;

export const LEVEL_SCORE_MIN: readonly [Score, Score, Score, Score, Score] = [0, 500, 3_000, 6_000, 8_500];
/** How far the score may fall below a level's threshold before the level is lost. */
export const LEVEL_HYSTERESIS: Score = 500;
/**
 * The score below which level T1 is lost: half its threshold, because the usual hysteresis of 0.05 would keep T1
 * forever.
 */
export const LEVEL_ONE_KEPT: Score = 250;

/** All levels, lowest first. */
export const TRUST_LEVELS: readonly TrustLevel[] = [0, 1, 2, 3, 4];

export const LEVEL_NAMES: readonly [string, string, string, string, string] = [
  'stranger',
  'newcomer',
  'member',
  'trusted',
  'core',
];

/** Returns the level that a score gives without hysteresis. */
export function bareLevel(score: Score): TrustLevel {
  let level: TrustLevel = 0;
  for (const candidate of TRUST_LEVELS) if (score >= LEVEL_SCORE_MIN[candidate]) level = candidate;
  return level;
}

/** Returns a peer's new level after its score has changed, applying hysteresis if its standing is clear. */
export function nextLevel(
  present: TrustLevel,
  score: Score,
  standing: 'clear' | 'frozen' | 'contested' | 'convicted',
): TrustLevel {
  const bare = bareLevel(score);
  if (bare >= present || standing !== 'clear') return bare;
  let level = bare;
  for (const candidate of TRUST_LEVELS)
    if (candidate <= present && candidate > level && score >= keptFrom(candidate)) level = candidate;
  return level;
}

function keptFrom(level: TrustLevel): Score {
  return level === 1 ? LEVEL_ONE_KEPT : LEVEL_SCORE_MIN[level] - LEVEL_HYSTERESIS;
}
