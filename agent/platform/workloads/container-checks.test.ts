import { setImmediate } from 'node:timers/promises';
import { encode } from 'dns-packet';
import { expect, onTestFinished, test, vi } from 'vitest';
import { ContainerChecks } from './container-checks.ts';
import { systemClock } from '../time/clock.ts';
import { hasLoadedSince } from './podman.ts';
import { runInTurn } from './container-shell.ts';

vi.mock('./podman.ts', () => ({ hasLoadedSince: vi.fn() }));
vi.mock('./container-shell.ts', () => ({ runInTurn: vi.fn() }));

test.each([
  ['times out while an image loads', 0, true, 'healthy'],
  ['times out otherwise', 0, false, 'unhealthy'],
  ['fails at once while an image loads', 60_000, true, 'unhealthy'],
])('a health check that %s', async (_, timeoutMs, isLoading, state) => {
  hasLoadedSince.mockReturnValue(isLoading);
  runInTurn.mockResolvedValueOnce('').mockRejectedValue(new Error('failed'));
  const checks = new ContainerChecks(
    'shop',
    { script: () => [], read: vi.fn() },
    { onChange: vi.fn(), wasFrozenWithin: () => false },
  );
  const look = () => setImmediate(checks.health('db', '7', { timeoutMs, intervalMs: 0, startPeriodMs: 0, retries: 1 }));
  expect([await look(), await look(), await look()]).toEqual(['starting', 'healthy', state]);
});

test('no check runs while the app is paused, and one that the pause made fail does not count', async () => {
  let isFrozen = false;
  runInTurn
    .mockReset()
    .mockResolvedValueOnce('')
    .mockImplementation(async () => {
      isFrozen = true;
      throw new Error('the container is paused');
    });
  const checks = new ContainerChecks(
    'shop',
    { script: () => [], read: vi.fn() },
    { onChange: vi.fn(), wasFrozenWithin: () => isFrozen },
  );
  const look = () =>
    setImmediate(checks.health('db', '7', { timeoutMs: 60_000, intervalMs: 0, startPeriodMs: 0, retries: 1 }));
  expect([await look(), await look(), await look()]).toEqual(['starting', 'healthy', 'healthy']);
  expect(runInTurn).toHaveBeenCalledTimes(2);
});

function checkedContainer(folder) {
  hasLoadedSince.mockReturnValue(false);
  const checks = new ContainerChecks('shop', folder, { onChange: vi.fn(), wasFrozenWithin: () => false });
  return () =>
    setImmediate(checks.health('db', '7', { timeoutMs: 1_000, intervalMs: 0, startPeriodMs: 0, retries: 1 }));
}

test('a failed check is logged once, when its container becomes unhealthy', async () => {
  runInTurn.mockReset().mockResolvedValueOnce('').mockRejectedValue(new Error('failed'));
  const look = checkedContainer({
    script: (...words) => words,
    read: (name) => ({ 'db.failed-check': 'no\n7' })[name],
  });
  for (let round = 0; round < 5; round += 1) await look();
  const logged = runInTurn.mock.calls.filter(([command]) => command.includes('log_check'));
  expect(logged).toEqual([[['db.sh', 'log_check', 'exited with code 7']]]);
});

test('a check that never returns has failed', async () => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
  onTestFinished(() => vi.useRealTimers());
  runInTurn.mockReset().mockResolvedValueOnce('').mockReturnValue(Promise.withResolvers().promise);
  const look = checkedContainer({ script: () => [], read: vi.fn() });
  expect([await look(), await look(), await look()]).toEqual(['starting', 'healthy', 'healthy']);
  await vi.advanceTimersByTimeAsync(70_000);
  expect(await look()).toBe('unhealthy');
});

test('a check through the runtime is confined like the main process, and Podman decides if it fails', async () => {
  const confinement = {
    user: { uid: 70 },
    capabilities: { bounding: [] },
    noNewPrivileges: true,
    apparmorProfile: 'app',
  };
  const config = JSON.stringify({ process: { ...confinement, args: ['serve'], terminal: true } });
  const failing = ['run_directly'];
  runInTurn.mockReset().mockImplementation(async (command) => {
    if (command.some((word) => failing.includes(word))) throw new Error('failed');
    return `crun 1234\n${config}`;
  });
  const writeText = vi.fn();
  const look = checkedContainer({
    path: '/',
    exists: true,
    script: () => ['podman'],
    read: () => '["ping"]',
    writeText,
  });
  expect([await look(), await look(), await look()]).toEqual(['starting', 'healthy', 'healthy']);
  expect(JSON.parse(writeText.mock.lastCall[1])).toEqual({ ...confinement, args: ['ping'], terminal: false });
  failing.push('podman');
  expect([await look(), await look()]).toEqual(['healthy', 'unhealthy']);
});

test('services share the checks of their DNS server, and all notice its failure in time', async () => {
  let now = 0;
  const clock = vi.spyOn(systemClock, 'mono').mockImplementation(() => now);
  onTestFinished(() => clock.mockRestore());
  const members = ['db', 'web'].map((name, index) => ({ name, hostNumber: index + 2, isPermanent: true }));
  const responses = members.map(({ name, hostNumber }) => {
    const answers = [{ type: 'A', name, data: `10.89.0.${hostNumber}` }];
    return Buffer.concat([encode({ type: 'response', questions: [{ type: 'A', name }], answers })], 1_500);
  });
  runInTurn.mockReset().mockResolvedValue(Buffer.concat(responses));
  const host = { onChange: vi.fn(), wasFrozenWithin: () => false };
  const services = Array.from({ length: 20 }, () => new ContainerChecks('shop', { read: () => '10.89.0.1' }, host));
  const statesAfter = async (seconds) => {
    for (const end = now + seconds * 1_000; now < end;) {
      now += 5_000;
      for (const checks of services) await setImmediate(checks.names(members));
    }
    return new Set(services.map((checks) => checks.names(members)));
  };
  expect(await statesAfter(5)).toEqual(new Set(['healthy']));
  runInTurn.mockClear();
  await statesAfter(60);
  expect(runInTurn.mock.calls.length).toBeGreaterThanOrEqual(20);
  expect(runInTurn.mock.calls.length).toBeLessThan(30);
  runInTurn.mockRejectedValue(new Error('no response'));
  expect(await statesAfter(35)).toEqual(new Set(['unhealthy']));
});
