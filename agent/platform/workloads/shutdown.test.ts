import { expect, test, vi } from 'vitest';
import { outputOf } from '../sandbox/execution.ts';
import { isSystemStopping } from './shutdown.ts';

vi.mock('../sandbox/execution.ts', () => ({ outputOf: vi.fn() }));
vi.mock('./root-unit.ts', () => ({ hasSystemd: () => true }));

test.each([
  ['stopping', true],
  ['degraded', false],
])('a query that a signal has ended is repeated, and finds the system %s', async (state, isStopping) => {
  vi.mocked(outputOf)
    .mockResolvedValueOnce({ code: null, stdout: '', stderr: 'Command failed' })
    .mockResolvedValueOnce({ code: 1, stdout: `${state}\n`, stderr: '' });
  expect(await isSystemStopping()).toBe(isStopping);
});
