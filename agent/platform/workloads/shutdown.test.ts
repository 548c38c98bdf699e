import { expect, test, vi } from 'vitest';
import { outputOf } from '../sandbox/execution.ts';
import { isSystemRebooting, isSystemStopping } from './shutdown.ts';

vi.mock('../sandbox/execution.ts', () => ({ outputOf: vi.fn() }));
vi.mock('./root-unit.ts', () => ({ hasSystemd: () => true }));

test.each([
  [' 812 robonet.service stop waiting\n 790 reboot.target start waiting\n', true],
  ['790 kexec.target start waiting\n', true],
  ['790 poweroff.target start waiting\n791 my-reboot.target stop waiting\n', false],
  ['', false],
])('the jobs %j mean a reboot: %s', async (stdout, isRebooting) => {
  vi.mocked(outputOf).mockResolvedValueOnce({ code: 0, stdout, stderr: '' });
  expect(await isSystemRebooting()).toBe(isRebooting);
});

test.each([
  ['stopping', true],
  ['degraded', false],
])('a query that a signal has ended is repeated, and finds the system %s', async (state, isStopping) => {
  vi.mocked(outputOf)
    .mockResolvedValueOnce({ code: null, stdout: '', stderr: 'Command failed' })
    .mockResolvedValueOnce({ code: 1, stdout: `${state}\n`, stderr: '' });
  expect(await isSystemStopping()).toBe(isStopping);
});
