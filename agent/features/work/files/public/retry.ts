/** Decides whether an interrupted transfer resumes. */
import { systemClock } from '#agent/platform/time/clock.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import { FILE_LIMITS as LIMITS } from './limits.ts';

const RETRY_MS = 500;
/** A timeout, a missing link, and a stream whose peer restarted. */
const TRANSIENT: ReadonlySet<string> = new Set(['RN-MESH-021', 'RN-MESH-023', 'RN-MESH-170']);

export class Retry {
  #progressAt = systemClock.mono();

  progressed(): void {
    this.#progressAt = systemClock.mono();
  }

  /** Waits for the next attempt. Throws if the error is permanent, or if there has been no progress for too long. */
  async after(error: unknown, signal?: AbortSignal): Promise<void> {
    if (!isFault(error) || !TRANSIENT.has(error.code) || signal?.aborted === true) throw error;
    if (systemClock.mono() - this.#progressAt > LIMITS.patienceMs)
      throw new Fault('RN-FILE-003', error.message, { cause: error });
    await systemClock.sleep(RETRY_MS);
  }

  async run<Value>(attempt: () => Promise<Value>, signal: AbortSignal): Promise<Value> {
    for (;;) {
      try {
        return await attempt();
      } catch (error) {
        await this.after(error, signal);
      }
    }
  }
}
