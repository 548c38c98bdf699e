import { afterAll, test, vi } from 'vitest';
import { gateCases } from '#test/conformance/sync-gates.ts';
import { faultlessHost } from './host.ts';
import { FakeSyncGates } from './sync-gates.ts';

vi.useFakeTimers();
afterAll(() => vi.useRealTimers());

test.each(Object.entries(gateCases))('%s', (_name, run) => {
  let running = {};
  const gates = new FakeSyncGates(faultlessHost(), { runOf: () => running, isFrozen: () => false });
  const call = (kind) => (service) => {
    let hasReturned = false;
    gates[kind](service, () => {
      hasReturned = true;
    });
    return { hasReturned: () => hasReturned };
  };
  const subject = {
    startAgent: () => gates.connect(),
    sync: call('sync'),
    bypass: call('bypass'),
    stop: async () => {
      running = undefined;
    },
    patienceMs: 1_000,
    sleep: (ms) => vi.advanceTimersByTimeAsync(ms),
  };
  return run(subject, 'shop');
});
