/**
 * Reports the download progress of an image to the callers that wait for it. A deployment keeps waiting as long as the
 * progress text changes.
 */
import { systemClock } from '#agent/platform/time/clock.ts';
import { IMAGE_LIMITS as LIMITS } from './public/limits.ts';

type Listener = (text: string) => void;

/** Formats bytes as MiB. In a larger unit, a slow download would seem to stand still. */
const mebibytes = (bytes: number): string => (bytes / 2 ** 20).toFixed(1);

export class LoadProgress {
  readonly #watches = new Set<{ readonly digests: readonly string[]; readonly listener: Listener }>();

  /** Sends the progress of these images to `listener`, and returns a function that unsubscribes. */
  watch(digests: readonly string[], listener: Listener): () => void {
    const watch = { digests, listener };
    this.#watches.add(watch);
    return () => void this.#watches.delete(watch);
  }

  /**
   * Starts tracking a download, and returns a function to call with the number of bytes received so far. A short
   * download reports nothing.
   */
  begin(digest: string, name: string, totalBytes: number): (bytes: number) => void {
    let reportedAt = systemClock.mono();
    return (bytes) => {
      if (systemClock.mono() - reportedAt < LIMITS.loadProgressMs) return;
      reportedAt = systemClock.mono();
      const text = `fetching ${name}, ${mebibytes(bytes)} of ${mebibytes(totalBytes)} MiB`;
      for (const { digests, listener } of this.#watches) if (digests.includes(digest)) listener(text);
    };
  }
}
