/** What the parts of a replacement share. */
import * as z from 'zod';
import type { StepContext } from '#agent/platform/feature.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { MINUTE, SECOND } from '#core/time/time.ts';
import type { Replacement } from '../public/replacement.ts';

const STEP_MS_MAX = 5 * MINUTE;

export const checkpoint = z.object({
  /** The finished parts that must not be repeated, and whose completion cannot be observed. */
  done: z.array(z.string()),
  /** The error of each part that could not be restored, by part. */
  failed: z.record(z.string(), z.object({ code: z.string(), text: z.string() })),
  /** How often the current part has been retried because a node did not respond. */
  retries: z.int(),
});
export type Checkpoint = z.output<typeof checkpoint>;
export const BEGINNING: Checkpoint = { done: [], failed: {}, retries: 0 };

export type Context = StepContext<Replacement, Checkpoint>;

export function markDone({ checkpoint: saved = BEGINNING, save }: Context, part: string): Promise<void> {
  return save({ ...saved, done: [...saved.done, part], retries: 0 });
}

export async function until(
  { signal }: Context,
  failure: string,
  isDone: () => Promise<boolean> | boolean,
): Promise<void> {
  const deadline = systemClock.mono() + STEP_MS_MAX;
  while (!(await isDone())) {
    if (systemClock.mono() > deadline)
      throw new Fault(ERROR_CODE.nodeNotBackOnline, failure, { next: 'Check the node, and restore it again.' });
    await systemClock.sleep(SECOND, { signal });
  }
}
