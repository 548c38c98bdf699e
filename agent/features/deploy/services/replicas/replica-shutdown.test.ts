import { expect, onTestFinished, test, vi } from 'vitest';
import { Replica } from './replica.ts';
import { idleUpdate } from '#test/kit/idle-update.ts';

/** The status after a start that fails while systemd reports this state. */
async function afterFailedStart(systemState) {
  const stopped = new AbortController();
  onTestFinished(() => stopped.abort());
  const onFailing = vi.fn();
  const supervisor = {
    inspect: async () => undefined,
    isSystemStopping: async () => systemState === 'stopping',
    prepare: vi.fn(),
    start: () => Promise.reject(new Error('the unit did not start')),
  };
  const replica = new Replica(
    { name: 'shop', version: '1', spec: {} },
    {
      supervisor,
      update: idleUpdate(),
      signal: stopped.signal,
      admit: vi.fn(),
      readSecrets: vi.fn(),
      attachVolumes: async () => undefined,
      onFailing,
    },
  );
  await expect.poll(() => replica.status.detail).toMatch(/shutting down|did not start/);
  return { status: replica.status, onFailing };
}

test('a start that fails while the node shuts down does not count against the version', async () => {
  const { status, onFailing } = await afterFailedStart('stopping');
  expect(status).toMatchObject({ state: 'starting', detail: 'the node is shutting down', failures: 0 });
  expect(onFailing).not.toHaveBeenCalled();
});

test.each(['running', 'degraded'])('a start that fails on a %s system is a failure', async (systemState) => {
  const { status, onFailing } = await afterFailedStart(systemState);
  expect(status).toMatchObject({ state: 'failing', detail: 'the unit did not start' });
  expect(onFailing).toHaveBeenCalledOnce();
});

test('a container that ends while the node shuts down is not reported as failing', async () => {
  const stopped = new AbortController();
  onTestFinished(() => stopped.abort());
  const running = { version: '1', pid: 0, restarts: 0, containers: [{ state: 'failed' }] };
  const isSystemStopping = vi.fn(async () => true);
  const onFailing = vi.fn();
  const supervisor = { inspect: async () => running, isSystemStopping };
  const replica = new Replica(
    { name: 'shop', version: '1', spec: {} },
    { supervisor, update: idleUpdate(), signal: stopped.signal, onFailing },
  );
  const checkUntil = (isDone) => vi.waitUntil(() => isDone() || replica.loop.wake(), { timeout: 20_000, interval: 5 });
  await checkUntil(() => replica.status.earlyFailures > 2);
  expect(onFailing).not.toHaveBeenCalled();
  isSystemStopping.mockResolvedValue(false);
  await checkUntil(() => onFailing.mock.calls.length > 0);
});
