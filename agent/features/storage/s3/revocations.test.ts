import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect, test, vi } from 'vitest';
import { RevocationCheck } from './revocations.ts';

test('a node that has just started waits for the quorum, and one that is cut off later keeps serving', async () => {
  const node = { reads: 0, read: () => (node.reads < 3 ? Promise.reject(new Error('no quorum')) : Promise.resolve()) };
  const store = {
    get: () => {
      node.reads += 1;
      return node.read();
    },
  };
  const check = new RevocationCheck({
    store,
    members: { online: () => [] },
    log: () => undefined,
    signal: new AbortController().signal,
  });
  await Promise.all([check.catchUp(), check.catchUp()]);
  await check.catchUp();
  expect(node.reads).toBe(3);

  const now = performance.now();
  vi.spyOn(performance, 'now').mockReturnValue(now + 5_000);
  node.read = () => Promise.reject(new Error('no quorum'));
  await check.catchUp();
  node.read = () => new Promise(() => undefined);
  expect(await Promise.race([check.catchUp().then(() => 'served'), nextTurn('waiting')])).toBe('served');
  expect(node.reads).toBe(5);
});
