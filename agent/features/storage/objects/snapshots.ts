import { systemClock } from '#agent/platform/time/clock.ts';

const PROGRESS_MS = 500;

/** Yields progress while the work runs, and once more when it has succeeded. */
export async function* snapshots<Value>(work: Promise<void>, snapshot: () => Value): AsyncGenerator<Value> {
  const ended = work.then(() => true);
  ended.catch(() => undefined); // awaited below, unless the reader leaves
  while (!(await Promise.race([ended, systemClock.sleep(PROGRESS_MS).then(() => false)]))) yield snapshot();
  yield snapshot();
}
