import { expect, test, vi } from 'vitest';
import { QUESTION_LIMITS } from './public/limits.ts';
import { SingleFlight } from './single-flight.ts';

test('uncached requests wait for the cached result to expire, and share one new computation', async () => {
  vi.useFakeTimers();
  const flight = new SingleFlight();
  const look = vi.fn().mockResolvedValueOnce('old').mockResolvedValue('new');
  await flight.getUncached('scan', look);
  const repeated = Promise.all([flight.getUncached('scan', look), flight.getUncached('scan', look)]);
  await vi.advanceTimersByTimeAsync(QUESTION_LIMITS.freshMsMin - 1);
  expect(await flight.get('scan', look)).toBe('old');
  expect(look).toHaveBeenCalledTimes(1);
  await vi.advanceTimersByTimeAsync(1);
  expect(await repeated).toEqual(['new', 'new']);
  expect(look).toHaveBeenCalledTimes(2);
});
