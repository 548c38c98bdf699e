/** Starts and ends a node's candidacy for the role of coordinator. */
import type { Platform } from '#agent/platform/feature.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import type { Repository } from './repository.ts';

/** How long a node stays coordinator after its last work, to prune the history and to start a next run at once. */
const LINGER_MS = 30_000;

/**
 * Calls `begin` when there are triggers or unfinished runs, and the function that it returns once there have been none
 * for `LINGER_MS`. Returns a function that ends all this.
 */
export function whileBusy(repository: Repository, begin: () => () => Promise<void>): () => Promise<void> {
  const { saved, active, cursors } = repository;
  let end: (() => Promise<void>) | undefined;
  let idle: NodeJS.Timeout | undefined;
  const finish = async (): Promise<void> => {
    const ending = end?.();
    end = undefined;
    await ending;
  };
  const check = (): void => {
    clearTimeout(idle);
    if (!active.isEmpty() || !cursors.isEmpty()) end ??= begin();
    else idle = systemClock.after(LINGER_MS, () => void finish()).unref();
  };
  const subscriptions = [saved.onChange('', check), active.onChange('', check)];
  check();
  return () => {
    for (const unsubscribe of subscriptions) unsubscribe();
    clearTimeout(idle);
    return finish();
  };
}

/**
 * Calls `begin` whenever a condition on the members becomes true, and the function that it returns when the condition
 * becomes false. Returns a function that ends all this.
 */
export function whileMet(
  members: Platform['members'],
  isMet: () => boolean,
  begin: () => () => Promise<void>,
): () => Promise<void> {
  let end: (() => Promise<void>) | undefined;
  const check = (): void => {
    if (isMet()) end ??= begin();
    else {
      void end?.();
      end = undefined;
    }
  };
  const unsubscribe = members.onChange(check);
  // A change of a node's class raises no event.
  const timer = systemClock.every(LINGER_MS, check).unref();
  check();
  return async () => {
    clearInterval(timer);
    unsubscribe();
    await end?.();
  };
}
