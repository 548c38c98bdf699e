/**
 * Computes the trust score, `C · sqrt(S_len · S_time)`, as an integer number of ten-thousandths, rounded down.
 * Decisions use that integer, never a floating-point number.
 */
import type { Millis } from '#core/time/time.ts';
import { decayed, expNegative, integerSquareRoot } from './exact-math.ts';
import { TRUST_LIMITS as LIMITS } from './limits.ts';
import type { TrustProfile } from './profiles.ts';

declare const scoreBrand: unique symbol;
/** A score in ten-thousandths: 0 … 10 000. */
export type Score = number & { readonly [scoreBrand]?: never };

/** The highest {@link Score}, which stands for 1.0. */
export const SCORE_ONE: Score = 10_000;
/** The highest score of an identity that is in an identity conflict. */
export const SCORE_CONTESTED_MAX: Score = 2_900;

export interface Scored {
  readonly lengthMilli: number;
  readonly timeMs: Millis;
  readonly debtMicros: number;
  readonly creditedSinceDebtMs: Millis;
  readonly absentMs: Millis;
  readonly standing: 'clear' | 'frozen' | 'contested' | 'convicted';
}

export function scoreOf(state: Scored, profile: TrustProfile): Score {
  if (state.standing === 'convicted') return 0;
  const beyond = state.absentMs - LIMITS.absenceGraceMs;
  const length = decayed(state.lengthMilli, beyond, LIMITS.absenceHalfLifeMs);
  const time = decayed(state.timeMs, beyond, LIMITS.absenceHalfLifeMs);
  const debt = decayed(state.debtMicros, state.creditedSinceDebtMs, LIMITS.debtHalfLifeMs) / 1_000_000;
  const score = combined(length / (profile.lengthScale * 1_000), time / profile.timeScaleMs, debt);
  return state.standing === 'contested' ? Math.min(SCORE_CONTESTED_MAX, score) : score;
}

/**
 * Returns the score of a peer that has earned full credit in every slot for `ageMs`: the curve of T-4, used by T-16.
 */
export function perfectScore(ageMs: Millis, profile: TrustProfile): Score {
  const slots = Math.floor(Math.max(0, ageMs) / LIMITS.slotMs);
  const length = Math.min(LIMITS.capScales, (slots * LIMITS.slotFramesMax) / profile.lengthScale);
  const time = Math.min(LIMITS.capScales, (slots * LIMITS.slotMs) / profile.timeScaleMs);
  return combined(length, time, 0);
}

/**
 * Returns the score exp(−D)·sqrt((1−exp(−a))·(1−exp(−b))) for scaled credits `a` and `b` and debt D. The first factor
 * is moved inside the root, so that one integer square root does all the rounding.
 */
function combined(a: number, b: number, debt: number): Score {
  const product = (1 - expNegative(a)) * (1 - expNegative(b)) * expNegative(2 * debt);
  return integerSquareRoot(Math.floor(product * SCORE_ONE * SCORE_ONE));
}

/** The score as a fraction from 0 to 1, for display. */
export function scoreNumber(score: Score): number {
  return score / SCORE_ONE;
}
