import { describe, expect, test, vi } from 'vitest';
import { Fault } from '#core/errors/fault.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { stub } from '#test/kit/stub.ts';
import { Results } from './results.ts';

describe('a result that waits for a quorum', () => {
  const resultAt = (at) => ({ host: 'a', hostName: 'attic', path: '/backup', lastGood: { at }, lastFailure: null });

  /** A node whose file has one waiting result. `put` writes to the key-value store. */
  function resultsWith(put) {
    const stored = stub({ cached: () => stored, as: () => ({ put }) });
    const file = stub({ isInUse: true, readJson: () => ({ value: [['key', resultAt(1)]] }) });
    return new Results(stub({ store: { at: () => stored }, state: { file: () => file } }));
  }

  test.each([
    ['is dropped once the mesh has stored it', true, []],
    ['is kept if another node has written its key meanwhile', false, [resultAt(1)]],
  ])('%s', async (_, succeeded, waiting) => {
    const results = resultsWith(async () => ({ succeeded }));
    await results.recordWaiting();
    expect([...results.unrecorded().values()]).toEqual(waiting);
  });

  test('is kept if its run ends while an earlier result is being stored', async () => {
    const earlierWrite = Promise.withResolvers();
    const put = vi.fn(async (_key, { lastGood }) => {
      if (lastGood.at === 1) return earlierWrite.promise;
      throw new Fault(ERROR_CODE.storeHasNoQuorum, 'no quorum');
    });
    const results = resultsWith(put);
    const recording = results.recordWaiting();
    expect(await results.put('key', resultAt(2), {})).toBe(false);
    earlierWrite.resolve({ succeeded: true });
    await recording;
    expect(results.get('key')).toEqual(resultAt(2));
  });
});
