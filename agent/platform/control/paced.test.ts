import { expect, onTestFinished, test, vi } from 'vitest';
import { paced } from './paced.ts';

test('calls during a pause share one run at its end, and without a pause each call runs', () => {
  vi.useFakeTimers();
  onTestFinished(() => vi.useRealTimers());
  const work = vi.fn();
  let pauseMs = 100;
  const run = paced(work, () => pauseMs, new AbortController().signal);
  const runsAfter = (calls, ms) => {
    work.mockClear();
    for (let call = 0; call < calls; call += 1) run();
    vi.advanceTimersByTime(ms);
    return work.mock.calls.length;
  };
  expect([runsAfter(5, 99), runsAfter(0, 1), runsAfter(0, 1_000)]).toEqual([1, 1, 0]);
  pauseMs = 0;
  expect(runsAfter(5, 0)).toBe(5);
});
