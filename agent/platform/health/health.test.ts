import { expect, onTestFinished, test, vi } from 'vitest';
import { Fault } from '#core/errors/fault.ts';
import { HealthRegistry, LONG_ROUNDS } from './health.ts';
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

test('a round that does not return is a problem until it does', async () => {
  const { registry, failing } = setUp();
  failing.mockResolvedValue(undefined);
  const { promise, resolve } = Promise.withResolvers();
  void registry
    .for('demo')
    .loop('pruning')
    .run(() => promise);
  void registry
    .for('demo')
    .loop('copying', LONG_ROUNDS)
    .run(() => promise);
  await vi.advanceTimersByTimeAsync(301_000);
  expect(registry.list()).toMatchObject([{ code: 'BACKGROUND_STUCK', subject: 'pruning' }]);
  resolve();
  await vi.advanceTimersByTimeAsync(1);
  expect(registry.list()).toEqual([]);
});

test('work that fails after each pause is a problem, although the rounds between succeed', async () => {
  const { registry, failing, loop } = setUp();
  for (let attempt = 0; attempt < 6; attempt += 1) {
    await loop().run(failing);
    await loop().run(() => undefined);
    await vi.advanceTimersByTimeAsync(10_000);
  }
  expect(registry.list()).toMatchObject([{ code: 'BACKGROUND_FAILING' }]);
  await vi.advanceTimersByTimeAsync(90_000);
  expect(registry.list()).toEqual([]);
});
