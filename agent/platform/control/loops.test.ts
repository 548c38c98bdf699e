import { expect, onTestFinished, test, vi } from 'vitest';
import { HealthRegistry } from '../health/health.ts';
import { systemClock } from '../time/clock.ts';
import { createLoops } from './loops.ts';

function setUp(spec, round = vi.fn()) {
  vi.useFakeTimers();
  onTestFinished(() => vi.useRealTimers());
  const registry = new HealthRegistry(systemClock, vi.fn());
  const stopping = new AbortController();
  const isLeader = vi.fn(() => false);
  const host = { clock: systemClock, health: registry.for('demo'), signal: stopping.signal, isLeader };
  return { registry, stopping, isLeader, round, loop: createLoops(host)('saving', spec, round) };
}

test('a change starts a round at once, until the feature stops', async () => {
  const unsubscribe = vi.fn();
  const subscribe = vi.fn(() => unsubscribe);
  const { round, stopping } = setUp({ every: 60_000, wakeOn: [subscribe] });
  await vi.advanceTimersByTimeAsync(1_000);
  expect(round).not.toHaveBeenCalled();
  subscribe.mock.calls[0][0]();
  await vi.advanceTimersByTimeAsync(0);
  stopping.abort();
  await vi.advanceTimersByTimeAsync(600_000);
  expect(round).toHaveBeenCalledOnce();
  expect(unsubscribe).toHaveBeenCalledOnce();
});

test('a failing round is repeated with growing delays, and is a problem until the loop stops', async () => {
  const failing = vi.fn().mockRejectedValue(new Error('the disk is full'));
  const { registry, loop } = setUp({ every: 3_600_000, startNow: true }, failing);
  await vi.advanceTimersByTimeAsync(71_000);
  expect(failing).toHaveBeenCalledTimes(4);
  expect(registry.list()).toMatchObject([{ text: 'saving keeps failing: the disk is full' }]);
  loop.stop();
  await loop.ended;
  expect(registry.list()).toEqual([]);
});

test('with leaderOnly, rounds run only while the node leads', async () => {
  const { round, isLeader } = setUp({ every: 1_000, leaderOnly: true });
  await vi.advanceTimersByTimeAsync(5_000);
  isLeader.mockReturnValue(true);
  await vi.advanceTimersByTimeAsync(2_000);
  expect(round).toHaveBeenCalledTimes(2);
});
