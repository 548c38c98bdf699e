import { setImmediate } from 'node:timers/promises';
import { expect, test, vi } from 'vitest';
import { ContainerChecks } from './container-checks.ts';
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
