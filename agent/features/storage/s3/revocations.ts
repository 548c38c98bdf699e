/** Brings this node's copy of the keys up to date before one is accepted. Without a quorum the endpoint keeps serving from that copy. */
import type { Platform } from '#agent/platform/feature.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { S3_LIMITS as LIMITS } from './public/limits.ts';

const RETRY_MS = 100;

export class RevocationCheck {
  readonly #platform: Pick<Platform, 'store' | 'members' | 'log' | 'signal'>;
  readonly #startedAt = systemClock.mono();
  #checkedAt = -Infinity;
  #hasFailed = false;
  #hasSucceeded = false;
  #running: Promise<void> | undefined;

  constructor(platform: Pick<Platform, 'store' | 'members' | 'log' | 'signal'>) {
    this.#platform = platform;
  }

  async catchUp(): Promise<void> {
    if (systemClock.mono() - this.#checkedAt < LIMITS.keyCheckMs) return;
    this.#running ??= this.#check().finally(() => {
      this.#running = undefined;
    });
    const running = this.#running;
    // A node that is known to be cut off does not make every request wait.
    if (this.#hasFailed && !this.#platform.members.online().some(({ leader }) => leader)) return;
    await Promise.race([running, systemClock.sleep(Math.max(LIMITS.keyWaitMs, this.#startWaitMs()), { ref: false })]);
  }

  /**
   * Returns how much longer requests wait for the first check of the keys. A node that has just started needs time to
   * find the other nodes.
   */
  #startWaitMs(): number {
    return this.#hasSucceeded ? 0 : this.#startedAt + LIMITS.keyStartWaitMs - systemClock.mono();
  }

  async #check(): Promise<void> {
    const { store, log, signal } = this.#platform;
    for (;;) {
      const askedAt = systemClock.mono();
      try {
        // Any linearizable read brings the whole local copy up to date.
        await store.get('trusted/generation');
        this.#checkedAt = askedAt;
        this.#hasFailed = false;
        this.#hasSucceeded = true;
        return;
      } catch (error) {
        if (this.#startWaitMs() > 0 && !signal.aborted) await systemClock.sleep(RETRY_MS);
        else {
          if (!this.#hasFailed)
            log('warning', `S3 keys are checked against this node's copy, which may be outdated: ${messageOf(error)}`);
          this.#checkedAt = this.#platform.members.online().some(({ leader }) => leader)
            ? systemClock.mono()
            : -Infinity;
          this.#hasFailed = true;
          return;
        }
      }
    }
  }
}
