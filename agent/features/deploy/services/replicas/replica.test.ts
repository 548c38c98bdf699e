import { expect, onTestFinished, test, vi } from 'vitest';
import { SERVICE_LIMITS } from '../public/limits.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { PARTLY_STOPPED } from '#agent/platform/workloads/workloads.ts';
import { Replica } from './replica.ts';
import { idleUpdate } from '#test/kit/idle-update.ts';

test('a restart that somebody asked for is no failure', async () => {
  let running = { version: '1', pid: 8, restarts: 1, unready: undefined };
  const stopped = new AbortController();
  onTestFinished(() => stopped.abort());
  const replica = new Replica(
    { name: 'shop', version: '1', spec: {} },
    {
      supervisor: { inspect: async () => running, isSystemStopping: async () => false },
      update: idleUpdate(),
      signal: stopped.signal,
    },
  );
  await vi.waitFor(() => expect(replica.status.restarts).toBe(1));

  const restart = Promise.withResolvers();
  running = { ...running, unready: 'container db is starting' };
  const restarted = replica.expectRestart(restart.promise);
  await vi.waitFor(() =>
    expect(replica.status).toMatchObject({ state: 'starting', detail: 'container db is starting' }),
  );
  running = { ...running, pid: 7, restarts: 0 };
  restart.resolve();
  await restarted;
  await vi.waitFor(() => expect(replica.status.detail).toBe('container db is starting'));
  expect(replica.status).toMatchObject({ state: 'starting', failures: 0, earlyFailures: 0 });
});

test('a check that fails because a move has stopped the service is no failure', async () => {
  const stopped = new AbortController();
  onTestFinished(() => stopped.abort());
  const running = { version: '1', pid: 8, restarts: 0 };
  const inspect = vi.fn(async () => running);
  const host = {
    supervisor: { inspect, isSystemStopping: async () => false },
    update: idleUpdate(),
    signal: stopped.signal,
    onFailing: vi.fn(),
  };
  const admitClients = vi.spyOn(host.update, 'admitClients');
  const replica = new Replica({ name: 'shop', version: '1', spec: {} }, host);
  const checkUntil = (isDone) => vi.waitUntil(() => isDone() || replica.loop.wake(), { timeout: 20_000 });
  await checkUntil(() => replica.status.state === 'healthy');
  inspect.mockClear().mockResolvedValue({ ...running, isStopping: true });
  inspect.mockResolvedValueOnce({ ...running, unready: 'its port is closed' });
  await checkUntil(() => inspect.mock.calls.length > 2);
  expect(admitClients).not.toHaveBeenCalledWith('failing');
});

test('a replica is not reported healthy once a container has exited', async () => {
  const stopped = new AbortController();
  onTestFinished(() => stopped.abort());
  const findExited = vi.fn();
  const supervisor = { inspect: async () => ({ version: '1', pid: 8, restarts: 0, findExited }) };
  const host = { supervisor, update: idleUpdate(), signal: stopped.signal };
  const replica = new Replica({ name: 'shop', version: '1', spec: {} }, host);
  await vi.waitUntil(() => replica.currentStatus().state === 'healthy' || replica.loop.wake(), { timeout: 20_000 });
  findExited.mockReturnValue('web');
  const wake = vi.spyOn(replica.loop, 'wake');
  expect(replica.currentStatus()).toMatchObject({ state: 'starting', detail: 'container web has exited' });
  expect(wake).toHaveBeenCalled();
});

test('a crash loop is reported once', async () => {
  let restarts = 0;
  const stopped = new AbortController();
  onTestFinished(() => stopped.abort());
  const onFailing = vi.fn();
  const supervisor = {
    inspect: async () => ({ version: '1', pid: 0, restarts, exit: { kind: 'exited', code: 3 } }),
    isSystemStopping: async () => false,
  };
  const replica = new Replica(
    { name: 'shop', version: '1', spec: {} },
    { supervisor, update: idleUpdate(), signal: stopped.signal, onFailing },
  );
  await vi.waitFor(() => expect(replica.status.failures).toBe(1));
  restarts = 1;
  replica.loop.wake();
  await vi.waitFor(() => expect(replica.status.failures).toBe(2));
  expect(onFailing.mock.calls).toEqual([['the command exited with code 3']]);
});

test('unavailable volumes make a replica fail, but do not count against its version', async () => {
  const stopped = new AbortController();
  onTestFinished(() => stopped.abort());
  const attachVolumes = vi.fn(() => Promise.reject(new Error('the data disk is missing')));
  const supervisor = { inspect: async () => undefined, isSystemStopping: async () => false, prepare: vi.fn() };
  const host = {
    supervisor,
    update: idleUpdate(),
    signal: stopped.signal,
    admit: vi.fn(),
    readSecrets: vi.fn(),
    attachVolumes,
    onFailing: vi.fn(),
  };
  const replica = new Replica({ name: 'shop', version: '1', spec: {} }, host);
  await vi.waitFor(() => {
    replica.loop.wake();
    expect(attachVolumes.mock.calls.length).toBeGreaterThan(4);
  });
  expect(replica.status).toMatchObject({
    state: 'failing',
    detail: 'the data disk is missing',
    isBlocked: true,
    failures: 0,
    earlyFailures: 0,
  });
});

test('failed checks restart a replica only once its node has memory again', async () => {
  const stopped = new AbortController();
  onTestFinished(() => stopped.abort());
  const running = { version: '1', pid: 8, restarts: 0 };
  const inspect = vi.fn(async () => ({ ...running, unready: 'container db is unhealthy' }));
  inspect.mockResolvedValueOnce(running).mockRejectedValueOnce(new Error('systemctl failed'));
  const supervisor = { inspect, isSystemStopping: async () => false, stopFailing: vi.fn() };
  const lacksMemory = vi.fn(() => true);
  const host = { supervisor, lacksMemory, update: idleUpdate(), signal: stopped.signal, onFailing: vi.fn() };
  const replica = new Replica({ name: 'shop', version: '1', spec: {} }, host);
  const checkUntil = (isDone) => vi.waitUntil(() => isDone() || replica.loop.wake(), { timeout: 20_000, interval: 5 });
  await checkUntil(() => inspect.mock.calls.length > 6);
  expect(replica.status).toMatchObject({
    state: 'failing',
    failures: 0,
    detail: expect.stringContaining('lacks memory'),
  });
  expect(supervisor.stopFailing).not.toHaveBeenCalled();
  lacksMemory.mockReturnValue(false);
  await checkUntil(() => supervisor.stopFailing.mock.calls.length > 0);
});

test('a container that stays down counts against its version, unless the service is being stopped', async () => {
  const running = { version: '1', pid: 0, restarts: 0, containers: [{ state: 'failed' }], isStopping: true };
  const stopped = new AbortController();
  onTestFinished(() => stopped.abort());
  const onFailing = vi.fn();
  const replica = new Replica(
    { name: 'shop', version: '1', spec: {} },
    {
      supervisor: { inspect: async () => running, isSystemStopping: async () => false },
      update: idleUpdate(),
      signal: stopped.signal,
      onFailing,
    },
  );
  await vi.waitFor(() => expect(replica.status.detail).toBe('its containers are stopping'));
  expect(onFailing).not.toHaveBeenCalled();
  running.isStopping = false;
  await vi.waitFor(() => {
    replica.loop.wake();
    expect(replica.status.earlyFailures).toBeGreaterThan(2);
  });
  expect(replica.status.failures).toBe(1);
});

test('a slow inspection lengthens the pause before the next one', async () => {
  const stopped = new AbortController();
  onTestFinished(() => stopped.abort());
  let now = 0;
  const mono = vi.spyOn(systemClock, 'mono').mockImplementation(() => now);
  onTestFinished(() => mono.mockRestore());
  const inspect = vi.fn(async () => {
    now += 1_000;
    return { version: '1', pid: 8, restarts: 0, unready: 'starting' };
  });
  const host = {
    supervisor: { inspect, isSystemStopping: async () => false },
    update: idleUpdate(),
    signal: stopped.signal,
  };
  const replica = new Replica({ name: 'shop', version: '1', spec: {} }, host);
  await vi.waitFor(() => expect(replica.status.detail).toBe('starting'));
  await systemClock.sleep(2 * SERVICE_LIMITS.startingCheckMs);
  expect(inspect).toHaveBeenCalledOnce();
});

test('an update that waits for a hold keeps waiting when one container stops, and the earlier version is repaired', async () => {
  const stopped = new AbortController();
  onTestFinished(() => stopped.abort());
  const [earlier, next] = ['1', '2'].map((version) => ({ name: 'rover', version, spec: {} }));
  const running = { version: '1', pid: 8, restarts: 0 };
  const supervisor = {
    inspect: async () => ({ ...running }),
    prepare: vi.fn(),
    stopChanged: vi.fn(),
    start: vi.fn(({ version }) => Object.assign(running, { version })),
  };
  const postponementOf = vi.fn(async () => ({ text: 'the hold of rover' }));
  const replica = new Replica(next, {
    supervisor,
    update: idleUpdate(),
    signal: stopped.signal,
    admit: vi.fn(),
    readSecrets: vi.fn(),
    attachVolumes: vi.fn(),
    assignmentOf: () => earlier,
    postponementOf,
  });
  const checkUntil = (isDone) => vi.waitUntil(() => isDone() || replica.loop.wake(), { timeout: 20_000, interval: 5 });
  await checkUntil(() => replica.status.wait?.reason === 'hold');

  running.version = PARTLY_STOPPED;
  await replica.expectRestart(Promise.resolve());
  await checkUntil(() => supervisor.start.mock.calls.length > 0);
  expect(running.version).toBe('1');
  expect(supervisor.stopChanged).not.toHaveBeenCalled();

  postponementOf.mockResolvedValue(null);
  await checkUntil(() => running.version === '2');
});

test.each([
  ['keeps the earlier value of a changed secret during a hold', { text: 'the hold of rover' }, 'old'],
  ['takes the new value of a changed secret without a hold', null, 'new'],
])('the repair of one container %s', async (_, postponement, expected) => {
  const stopped = new AbortController();
  onTestFinished(() => stopped.abort());
  let running;
  const supervisor = {
    inspect: async () => running,
    prepare: vi.fn(),
    stopChanged: vi.fn(),
    start: vi.fn(({ version }) => {
      running = { version, pid: 8, restarts: 0 };
    }),
  };
  const readSecrets = vi.fn(async () => ({ TOKEN: 'old' }));
  const replica = new Replica(
    { name: 'rover', version: '1', spec: {} },
    {
      supervisor,
      update: idleUpdate(),
      signal: stopped.signal,
      admit: vi.fn(),
      readSecrets,
      attachVolumes: vi.fn(),
      postponementOf: async () => postponement,
    },
  );
  const checkUntil = (isDone) => vi.waitUntil(() => isDone() || replica.loop.wake(), { timeout: 20_000, interval: 5 });
  await checkUntil(() => replica.started !== undefined);

  readSecrets.mockResolvedValue({ TOKEN: 'new' });
  running = { ...running, version: PARTLY_STOPPED };
  await replica.expectRestart(Promise.resolve());
  await checkUntil(() => supervisor.start.mock.calls.length > 1);
  expect(supervisor.stopChanged.mock.lastCall[1]).toEqual({ TOKEN: expected });
  expect(supervisor.start.mock.lastCall[1]).toEqual({ TOKEN: expected });
});
