import { expect, test } from 'vitest';
import { CallTable } from './call-table.ts';
import { SWARM_LIMITS as LIMITS } from '#mesh/node/state/limits.ts';

test('one peer cannot take the room of all others for its calls, and has its own again when they are done, given up or cut off', () => {
  const calls = new CallTable();
  const greedy = { served: 0 };
  const modest = { served: 0 };
  const call = (caller: typeof greedy, wireId = 1): number | undefined =>
    calls.serve({ connection: 1, peer: caller === greedy ? 'greedy' : 'modest', caller, wireId, key: null });
  const numbers = Array.from({ length: LIMITS.servingMax }, (_, at) => call(greedy, at));
  expect(numbers.filter((number) => number !== undefined)).toHaveLength(LIMITS.servingPerPeerMax);
  expect(call(modest)).toBeDefined();
  calls.served(numbers[0] ?? 0);
  calls.served(numbers[0] ?? 0);
  calls.cancel('greedy', 1);
  expect([call(greedy), call(greedy), call(greedy)]).toEqual([expect.any(Number), expect.any(Number), undefined]);
  calls.drop('greedy');
  expect([greedy.served, modest.served]).toEqual([0, 1]);
});
