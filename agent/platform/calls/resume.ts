/** Continues a download at its offset after its stream has broken. */
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { isFault } from '#core/errors/fault.ts';
import { type Millis, SECOND } from '#core/time/time.ts';
import { systemClock } from '../time/clock.ts';

const RETRY_MS_MIN = SECOND / 2;
const RETRY_MS_MAX = 15 * SECOND;
/**
 * The error codes of a network failure: a timeout, a missing link, and a stream whose peer restarted or stopped
 * responding.
 */
const LINK_FAILURES: ReadonlySet<string> = new Set([
  ERROR_CODE.peerTimeout,
  ERROR_CODE.noLinkToPeer,
  ERROR_CODE.streamCutOff,
]);

export const isLinkFailure = (error: unknown): boolean => isFault(error) && LINK_FAILURES.has(error.code);

interface ResumeOptions {
  readonly offset: number;
  /** The longest time without data after which a failed read is still retried. */
  readonly patienceMs: Millis;
  readonly signal?: AbortSignal;
  /** Decides whether an error is worth a retry. Defaults to `isLinkFailure`. */
  readonly isTransient?: (error: unknown) => boolean;
}

/**
 * Reads a stream, and reopens it at the current offset after a transient error, so each byte is yielded once. Throws
 * the last attempt's error when it gives up.
 */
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
