/**
 * The three trust profiles. Each sets how many frames (Λ) and how much time (Θ) bring the score's two factors to about
 * two thirds. A mesh's profile is fixed in its genesis.
 */
import { DAY, HOUR, MINUTE, type Millis } from '#core/time/time.ts';

export type TrustProfileName = 'lab' | 'home' | 'fleet';

export interface TrustProfile {
  readonly name: TrustProfileName;
  /** The length scale Λ: the counted frames at which the score's length factor reaches about two thirds. */
  readonly lengthScale: number;
  /** The time scale Θ: the credited time at which the score's time factor reaches about two thirds. */
  readonly timeScaleMs: Millis;
}

export const TRUST_PROFILES: Readonly<Record<TrustProfileName, TrustProfile>> = {
  lab: { name: 'lab', lengthScale: 64, timeScaleMs: 24 * MINUTE },
  home: { name: 'home', lengthScale: 3_840, timeScaleMs: 24 * HOUR },
  fleet: { name: 'fleet', lengthScale: 26_880, timeScaleMs: 7 * DAY },
};
