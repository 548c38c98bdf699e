/**
 * Extends failure timeouts to twice the longest recent stall, so that slow SD cards and Wi-Fi do not cause repeated elections.
 * Waiting longer is always safe: the lease depends only on the fixed `electionMsMin`.
 */
import type { Millis } from '#core/time/time.ts';
import type { Timing } from '../config/timing.ts';
import { LEASE_LIMITS as LIMITS } from './limits.ts';

export class StallWatch {
  readonly #timing: Timing;
  readonly #lastHeard = new Map<string, { readonly term: number; readonly at: Millis }>();
  #slackMs: Millis = 0;
  #until: Millis = 0;

  constructor(timing: Timing) {
    this.#timing = timing;
  }

  /**
   * Records a heartbeat or its reply from a server, even from a leader that has just been replaced, and extends the
   * timeouts after a long gap.
   */
  heard(server: string, term: number, now: Millis): void {
    const { electionMsMin, slackMsMax = 0 } = this.#timing;
    const last = this.#lastHeard.get(server);
    this.#lastHeard.set(server, { term, at: now });
    if (last?.term !== term) return;
    const gap = now - last.at;
    // A gap that no timeout could cover was an outage.
    if (gap > electionMsMin + slackMsMax) return;
    const slackMs = Math.min(slackMsMax, 2 * gap - electionMsMin);
    if (slackMs < this.slackMs(now)) return;
    this.#slackMs = slackMs;
    this.#until = now + LIMITS.stallMemoryMs;
  }

  slackMs(now: Millis): Millis {
    return now < this.#until ? this.#slackMs : 0;
  }
}
