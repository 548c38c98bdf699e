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
