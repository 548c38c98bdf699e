import { expect, test, vi } from 'vitest';
import { Integrity } from './integrity.ts';

test.each([
  ['a failover', false],
  ['a move that had it read', true],
])('a standby that becomes the holder by %s reads its copy once', async (_, isPlanned) => {
  const file = { readJson: () => ({}), writeJson: vi.fn() };
  const platform = { state: { file: () => file, retention: { elapsed: () => 0 } } };
  const integrity = new Integrity({ platform, pool: { disk: { errorCount: () => 0 } } });
  const findDamage = vi.fn(async () => []);
  const set = {
    self: 'a',
    record: { holder: 'b' },
    currentPath: '/copy',
    damage: [],
    recheckDamage: vi.fn(),
    findDamage,
  };
  await integrity.round([set]);
  expect(findDamage).not.toHaveBeenCalled();
  if (isPlanned) await integrity.isIntact(set);
  set.record.holder = 'a';
  await integrity.round([set]);
  await integrity.round([set]);
  expect(findDamage).toHaveBeenCalledOnce();
});
