import { expect, test } from 'vitest';
import { hasFilesBeside, whyPinned } from './views.ts';

test.each([
  [[], [], 'no other node with btrfs-progs'],
  [['btrfs'], [], 'can run the service now'],
  [['btrfs'], ['b'], 'the first copy to b has not begun'],
])(
  'a volume without a standby, beside a node with the skills %j and planned standbys %j: %s',
  (skills, standbys, reason) => {
    const members = { list: () => [{ aid: 'b', name: 'b', capabilities: { skills } }] };
    const plans = new Map([['db', { use: 'running', allowed: ['a', 'b'], layout: { standbys } }]]);
    const record = { holder: 'a', standbys: [], volumes: { data: 'replicated' } };
    expect(whyPinned({ platform: { members }, plans }, 'db', record)).toContain(reason);
  },
);

test('a volume that is bound to devices names them as the reason, although it has a standby', () => {
  const record = { holder: 'a', standbys: ['b'], volumes: { data: 'replicated' }, devices: ['zigbee', 'zwave'] };
  expect(whyPinned({}, 'db', { ...record, isPinned: true })).toBe('it moves only with zigbee and zwave');
  expect(whyPinned({ plans: new Map() }, 'db', { ...record, isPinned: false })).toBeNull();
});

test.each([true, false])('the holder is asked to look for files beside a mounted file, and finds %s', async (found) => {
  const call = async (_node, _method, { withFilesBeside }) => ({ hasFilesBeside: withFilesBeside && found });
  const parts = {
    sets: { local: { get: () => ({ value: { holder: 'a' } }) } },
    platform: { members: { online: () => [{ aid: 'a' }] }, rpc: { call } },
  };
  expect(await hasFilesBeside(parts, 'shop')).toBe(found);
});
