import { expect, test } from 'vitest';
import { interruptionByMove, interruptionByRemoval } from '#agent/features/cluster/holds/public/interruptions.ts';
import { Postponements } from './postponements.ts';

const MOVE = interruptionByMove('kiosk');
const UPDATE = { what: 'the update of kiosk', app: 'kiosk' };
const fails = () => Promise.reject(new Error('no response'));

test.each([
  ['a move waits for a node that cannot tell its holds', MOVE, fails, true, true],
  ['a move goes ahead once the node permits it', MOVE, async () => null, true, false],
  ['a move does not wait for an offline node', MOVE, fails, false, false],
  ['an update goes ahead, because the node checks again', UPDATE, fails, true, false],
])('%s', async (_, interruption, check, isOnline, isPostponed) => {
  const postponements = new Postponements({
    platform: { use: async () => ({ check }) },
    nodes: { isOnline: () => isOnline },
  });
  const verdicts = new Map();
  await postponements.ask('kiosk', new Map([['b', interruption]]), verdicts);
  expect(verdicts.get('b')).toBe(isPostponed);
});

test('a cancelled removal is not checked again with the update of another node', async () => {
  const check = async () => ({ retryMs: 0 });
  const postponements = new Postponements({
    platform: { use: async () => ({ check }) },
    nodes: { isOnline: () => true, find: () => undefined },
  });
  await postponements.ask('kiosk', new Map([['b', interruptionByRemoval('kiosk')]]), new Map());
  const verdicts = new Map();
  await postponements.ask('kiosk', new Map([['a', UPDATE]]), verdicts);
  expect([...verdicts.keys()]).toEqual(['a']);
});
