import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { ControlLoop } from './control-loop.ts';

beforeEach(() => {
  vi.useFakeTimers();
});
afterEach(() => {
  vi.useRealTimers();
});

const pause = (ms) => new Promise((resolve) => setTimeout(resolve, ms));

test('a loop steps after each delay, at once when woken, and not after its signal aborts', async () => {
  const stop = new AbortController();
  const step = vi.fn(async () => 1_000);
  const loop = new ControlLoop(step, stop.signal);
  await vi.advanceTimersByTimeAsync(1_500);
  expect(step).toHaveBeenCalledTimes(2);
  loop.wake();
  await vi.advanceTimersByTimeAsync(0);
  expect(step).toHaveBeenCalledTimes(3);
  stop.abort();
  await loop.ended;
  expect(step).toHaveBeenCalledTimes(3);
  expect(vi.getTimerCount()).toBe(0);
});

test('wake-ups during a step cause one more step, after it has ended', async () => {
  const step = vi.fn(() => pause(100).then(() => 60_000));
  const loop = new ControlLoop(step, new AbortController().signal);
  await vi.advanceTimersByTimeAsync(50);
  loop.wake();
  loop.wake();
  await vi.advanceTimersByTimeAsync(40);
  expect(step).toHaveBeenCalledTimes(1);
  await vi.advanceTimersByTimeAsync(10_000);
  expect(step).toHaveBeenCalledTimes(2);
});

test('a step that returns null ends the loop', async () => {
  const step = vi.fn(async () => null);
  await new ControlLoop(step, new AbortController().signal).ended;
  expect(step).toHaveBeenCalledTimes(1);
});
