import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { collectAll, HeapCare, type HeapReading } from '#agent/runtime/heap-care.ts';

/** Objects that live long enough to be moved to the old space, and are then dropped. */
function waste(megabytes: number): void {
  const held: unknown[] = Array.from({ length: megabytes * 10_000 }, (_, index) => ({
    index,
    text: `${index}`,
    list: [index],
  }));
  collectAll();
  held.length = 0;
}

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

test('what only the start needed is given back', () => {
  const care = new HeapCare();
  waste(32);
  const before = process.memoryUsage();
  vi.advanceTimersByTime(10_000);
  care.stop();
  const after = process.memoryUsage();
  expect(before.heapUsed - after.heapUsed).toBeGreaterThan(16 * 1024 * 1024);
  expect(after.heapTotal).toBeLessThan(before.heapTotal);
});

test('growth is collected as soon as the agent is quiet, and then less and less often', () => {
  const collect = vi.fn();
  let reading: HeapReading = { residentBytes: 80e6, busyShare: 0.5 };
  const care = new HeapCare(collect, () => reading);
  const collectionsAfter = (seconds: number, megabytes: number, busyShare: number): number => {
    collect.mockClear();
    reading = { residentBytes: megabytes * 1e6, busyShare };
    vi.advanceTimersByTime(seconds * 1_000);
    return collect.mock.calls.length;
  };
  expect(collectionsAfter(10, 80, 0.5)).toBe(1);
  expect(collectionsAfter(3_600, 81, 0)).toBe(0);
  expect(collectionsAfter(3_600, 150, 0.5)).toBe(0);
  expect(collectionsAfter(20, 150, 0.01)).toBe(1);
  // The pages are unmapped only now.
  expect(collectionsAfter(20, 90, 0.01)).toBe(0);
  for (const [step, seconds] of [140, 320, 600, 600].entries()) {
    expect(collectionsAfter(seconds - 20, 93 + 3 * step, 0.01)).toBe(0);
    expect(collectionsAfter(20, 93 + 3 * step, 0.01)).toBe(1);
  }
  expect(collectionsAfter(20, 130, 0.01)).toBe(1);
  expect(collectionsAfter(3_600, 130, 0.01)).toBe(0);
  care.stop();
});
