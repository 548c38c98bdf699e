/** Continues a download at its offset after its stream has broken. */
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { isFault } from '#core/errors/fault.ts';
import { type Millis, SECOND } from '#core/time/time.ts';
import { systemClock } from '../time/clock.ts';

const RETRY_MS_MIN = SECOND / 2;
const RETRY_MS_MAX = 15 * SECOND;
/** A timeout, a missing link, and a stream whose peer restarted or fell silent. */
const LINK_FAILURES: ReadonlySet<string> = new Set([
  ERROR_CODE.peerTimeout,
  ERROR_CODE.noLinkToPeer,
  ERROR_CODE.streamCutOff,
]);

export const isLinkFailure = (error: unknown): boolean => isFault(error) && LINK_FAILURES.has(error.code);

interface ResumeOptions {
  readonly offset: number;
  /** No attempt starts after this time without data. */
  readonly patienceMs: Millis;
  readonly signal?: AbortSignal;
  /** Default: `isLinkFailure`. */
  readonly isTransient?: (error: unknown) => boolean;
}

/** Yields each byte once. Throws the error of the last attempt. */
export async function* resuming(
  read: (offset: number) => AsyncIterable<Uint8Array>,
  { offset, patienceMs, signal, isTransient = isLinkFailure }: ResumeOptions,
): AsyncGenerator<Uint8Array, void> {
  let position = offset;
  let progressAt = systemClock.mono();
  for (;;) {
    try {
      for await (const piece of read(position)) {
        position += piece.length;
        yield piece;
        progressAt = systemClock.mono();
      }
      return;
    } catch (error) {
      const idleMs = systemClock.mono() - progressAt;
      if (!isTransient(error) || idleMs >= patienceMs) throw error;
      await systemClock.sleep(Math.min(RETRY_MS_MAX, Math.max(RETRY_MS_MIN, idleMs / 10)), signal && { signal });
    }
  }
}
