import { setImmediate } from 'node:timers/promises';
import { expect, test, vi } from 'vitest';
import { showUnits } from './container-units.ts';
import { run } from './systemd-driver.ts';

vi.mock('./systemd-driver.ts', () => ({ run: vi.fn() }));

test('a query of units waits for the previous one, and runs also if that fails', async () => {
  const first = Promise.withResolvers<string>();
  vi.mocked(run).mockReturnValueOnce(first.promise).mockResolvedValue('SubState=running');
  const results = Promise.allSettled([showUnits(['a']), showUnits(['b'])]);
  await setImmediate();
  expect(run).toHaveBeenCalledOnce();
  first.reject(new Error('no response'));
  expect(await results).toMatchObject([{ status: 'rejected' }, { value: [{ SubState: 'running' }] }]);
});
