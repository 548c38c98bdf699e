/** A node's trust in one peer: the history, and a cached state that always equals the fold over it. */
import type { Millis } from '#core/time/time.ts';
import type { BreakClass } from '#mesh/hcth/breaks.ts';
import type { TrustEvent } from './event.ts';
import { applyEvent, presentCredits, presentDebtMicros, type Standing, type TrustState } from './fold.ts';
import { appendEvent, foldHistory, NEW_HISTORY, type TrustHistory, unsettledBreak } from './history.ts';
import type { TrustLevel } from './levels.ts';
import type { TrustProfile } from './profiles.ts';
import type { SuspensionCause } from './rights.ts';
import { type Score, scoreOf } from './score.ts';

/** The trust values for display. */
export interface TrustReading {
  readonly score: Score;
  readonly level: TrustLevel;
  readonly standing: Standing;
  /** The length credit ℓ, in frames. */
  readonly lengthCredit: number;
  /** The time credit A, earned by being linked with fresh checkpoints. */
  readonly timeCreditMs: Millis;
  /** The debt D from breaks, which lowers the score. */
  readonly debt: number;
  readonly breaks: Readonly<Partial<Record<BreakClass, number>>>;
}

export class PeerTrust {
  readonly profile: TrustProfile;
  #history: TrustHistory;
  #state: TrustState;
  #unsettled: BreakClass | null;

  /** Continues a stored history, or starts an empty one. */
  constructor(profile: TrustProfile, history: TrustHistory = NEW_HISTORY) {
    this.profile = profile;
    this.#history = history;
    this.#state = foldHistory(history, profile);
    this.#unsettled = unsettledBreak(history);
  }

  get history(): TrustHistory {
    return this.#history;
  }

  get score(): Score {
    return scoreOf(this.#state, this.profile);
  }

  get level(): TrustLevel {
    return this.#state.level;
  }

  get standing(): Standing {
    return this.#state.standing;
  }

  /** The cause in this history that suspends the peer's rights from admission, or null if there is none. */
  get suspension(): SuspensionCause | null {
    const { standing } = this.#state;
    if (standing === 'contested') return 'identity-conflict';
    if (this.#unsettled === 'SENT') return 'quarantine';
    return standing === 'clear' && this.#unsettled === null ? null : 'chain-break';
  }

  /** Whether the history has no break worse than lost connections and restarts. */
  get isClean(): boolean {
    const counts: Readonly<Record<string, number>> = this.#state.counts;
    for (const name in counts) if (name !== 'B0' && name !== 'B1' && counts[name] !== 0) return false;
    return true;
  }

  /** Adds an event to the history. Returns whether the trust level changed. */
  record(event: TrustEvent): boolean {
    const before = this.#state.level;
    this.#history = appendEvent(this.#history, event, this.profile);
    this.#state = applyEvent(this.#state, event, this.profile);
    this.#unsettled = unsettledBreak(this.#history);
    return this.#state.level !== before;
  }

  reading(): TrustReading {
    const credits = presentCredits(this.#state);
    return {
      score: this.score,
      level: this.level,
      standing: this.standing,
      lengthCredit: credits.lengthMilli / 1_000,
      timeCreditMs: credits.timeMs,
      debt: presentDebtMicros(this.#state) / 1_000_000,
      breaks: this.#state.counts,
    };
  }
}
