import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect, test, vi } from 'vitest';
import { RevocationCheck } from './revocations.ts';

test('the revocation check waits for a quorum after a start, but keeps serving if the quorum is lost later', async () => {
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
