import { expect, onTestFinished, test, vi } from 'vitest';
import { Fault } from '#core/errors/fault.ts';
import { HealthRegistry } from './health.ts';
import { systemClock } from '../time/clock.ts';

function setUp() {
  vi.useFakeTimers();
  onTestFinished(() => vi.useRealTimers());
  const registry = new HealthRegistry(systemClock, vi.fn());
  const stopping = new AbortController();
  const failing = vi.fn().mockRejectedValue(new Error('the disk is full'));
  const loop = () => registry.for('demo', stopping.signal).loop('saving');
  loop().runUntilDone(failing);
  return { registry, stopping, failing, loop };
}

test('a round that an event started is repeated until it succeeds, which clears its problem', async () => {
  const { registry, failing } = setUp();
  await vi.advanceTimersByTimeAsync(35_000);
  expect(registry.list()).toMatchObject([{ text: 'saving keeps failing: the disk is full' }]);
  failing.mockResolvedValue(undefined);
  await vi.advanceTimersByTimeAsync(60_000);
  expect([registry.list(), failing.mock.calls.length]).toEqual([[], 5]);
});

test('work that needs a mesh is no problem once the node has left it', async () => {
  const { registry, failing } = setUp();
  failing.mockRejectedValue(new Fault('RN-MESH-005', 'this node belongs to no mesh'));
  await vi.advanceTimersByTimeAsync(60_000);
  expect([registry.list(), failing.mock.calls.length]).toEqual([[], 2]);
});

test('a later round replaces it, and stopping the feature ends the repetition', async () => {
  const { stopping, failing, loop } = setUp();
  await vi.advanceTimersByTimeAsync(1_000);
  const later = vi.fn().mockRejectedValue(new Error('still full'));
  loop().runUntilDone(later);
  await vi.advanceTimersByTimeAsync(15_000);
  stopping.abort();
  await vi.advanceTimersByTimeAsync(60_000);
  expect([failing.mock.calls.length, later.mock.calls.length]).toEqual([1, 2]);
});
