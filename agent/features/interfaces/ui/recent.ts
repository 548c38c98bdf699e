/** Keeps slow, optional data from delaying the page. */
import { systemClock } from '#agent/platform/time/clock.ts';

const WAIT_MS = 400;

/**
 * Returns a cached reader that calls `read` at most once per `maxAgeMs`. The reader returns the previous value while a
 * read is slow, and undefined after a failure.
 */
export function recent<Value>(maxAgeMs: number, read: () => Promise<Value>): () => Promise<Value | undefined> {
  let value: Value | undefined;
  let readAt = -Infinity;
  let reading: Promise<void> | undefined;
  const refresh = async (): Promise<void> => {
    value = await read().catch(() => undefined);
    readAt = systemClock.mono();
    reading = undefined;
  };
  return async () => {
    if (systemClock.mono() - readAt > maxAgeMs) {
      reading ??= refresh();
      await Promise.race([reading, systemClock.sleep(WAIT_MS)]);
    }
    return value;
  };
}
