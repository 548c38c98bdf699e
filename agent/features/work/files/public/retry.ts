/** Decides whether an interrupted transfer resumes. */
import { isLinkFailure } from '#agent/platform/calls/resume.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import { FILE_LIMITS as LIMITS } from './limits.ts';

const RETRY_MS = 500;

export class Retry {
  #progressAt = systemClock.mono();

  progressed(): void {
    this.#progressAt = systemClock.mono();
  }

  /** Waits for the next attempt. Throws if the error is permanent, or if there has been no progress for too long. */
  async after(error: unknown, signal?: AbortSignal): Promise<void> {
    if (!isFault(error) || !isLinkFailure(error) || signal?.aborted === true) throw error;
    if (systemClock.mono() - this.#progressAt > LIMITS.patienceMs)
      throw new Fault(ERROR_CODE.fileTransferFailed, error.message, { cause: error });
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
