import { expect, test } from 'vitest';
import { postponementOfMove } from './postponed-move.ts';

const HOLD = { reason: 'hold' };

test.each([
  ['runs', async () => ({}), HOLD],
  ['cannot be inspected', () => Promise.reject(new Error('timed out')), HOLD],
  ['does not run', async () => undefined, null],
  ['has lost a device', async () => ({ withheld: [{}] }), null],
])('a hold and the move of an app that %s', async (_, inspect, expected) => {
  const platform = { workloads: { services: { inspect } }, use: async () => ({ check: async () => HOLD }) };
  expect(await postponementOfMove({ parts: { platform }, workload: 'rover', self: 'a' })).toBe(expected);
});
