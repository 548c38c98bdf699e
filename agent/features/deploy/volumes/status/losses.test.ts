import { expect, test } from 'vitest';
import { unreplicatedOn } from './losses.ts';

test('a loss holds up the removal of its node until another node has its changes', () => {
  const record = { loss: { node: 'b', snapshot: '1-2-20' } };
  const holdingsWith = (setAside) => {
    const entries = [{ key: 'db', value: { ...record, setAside } }];
    const parts = {
      sets: { local: { list: () => ({ entries }) } },
      platform: { members: { list: () => [{ aid: 'b', name: 'b' }] } },
    };
    return unreplicatedOn(parts, 'b');
  };
  expect(holdingsWith([])).toMatchObject([{ kind: 'snapshot', name: 'db' }]);
  expect(holdingsWith([{ node: 'b', snapshot: '1-5-30-unreplicated' }])).toEqual([]);
});
