import { expect, test } from 'vitest';
import { Fault } from '#core/errors/fault.ts';
import { undoFleet } from './undo-fleet.ts';

test.each([
  [
    ['voter', 'member'],
    ['undone', 'undone'],
  ],
  [['voter'], ['failed']],
])('undoing %j, where the voter can only leave last, gives %j', async (hosts, kinds) => {
  const mesh = new Set(['voter', 'member']);
  const outcomes = await undoFleet(hosts, 2, async (label) => {
    const base = { label, address: null, seconds: 0 };
    if (label === 'voter' && mesh.size > 1)
      return { ...base, kind: 'failed', fault: new Fault('RN-PROV-080', 'no successor') };
    return { ...base, kind: 'undone', departed: mesh.delete(label), removed: [], left: [] };
  });
  expect(outcomes.map(({ kind }) => kind)).toEqual(kinds);
});
