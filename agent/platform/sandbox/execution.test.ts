import { once } from 'node:events';
import { expect, test, vi } from 'vitest';
import { spawnConfined } from './execution.ts';

test('a command that outlives its killed launcher can still be stopped', async () => {
  const cleanUp = vi.fn();
  const stop = (group) => process.kill(-group, 'SIGKILL');
  const argv = ['/bin/sh', '-c', 'sleep 20 & echo started; wait'];
  const child = spawnConfined(
    { argv, cwd: '/', environment: process.env, outlivesLauncher: true, stop, cleanUp },
    false,
  );
  await once(child.stdout, 'data');
  process.kill(child.pid, 'SIGTERM');
  await vi.waitFor(() => expect(child.describeExit()).toBe('was killed by SIGTERM'), 10_000);
  expect(cleanUp).not.toHaveBeenCalled();
  child.stop();
  await child.exited;
  expect(cleanUp).toHaveBeenCalledOnce();
});
