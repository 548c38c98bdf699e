import { systemClock } from '../time/clock.ts';

/**
 * Returns a function that runs `work` at once, and then pauses for `pauseMs()`. All calls during the pause cause one
 * further run at its end, unless `signal` is aborted by then.
 */
export function paced(work: () => void, pauseMs: () => number, signal: AbortSignal): () => void {
  let isPausing = false;
  let isDue = false;
  const endPause = (): void => {
    isPausing = false;
    if (isDue && !signal.aborted) run();
  };
  const run = (): void => {
    isDue = isPausing;
    if (isPausing) return;
    const ms = pauseMs();
    isPausing = ms > 0;
    if (isPausing) systemClock.after(ms, endPause).unref();
    work();
  };
  return run;
}
