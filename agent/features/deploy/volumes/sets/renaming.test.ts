import { expect, test } from 'vitest';
import { checkRenaming } from './renaming.ts';

function rename(state) {
  const value = { holder: 'a', standbys: [], volumes: { data: 'replicated' }, waitMs: 0, ...state };
  const sets = { list: async () => undefined, local: { list: () => ({ entries: [{ key: 'shop', value }] }) } };
  return checkRenaming({ sets, platform: { members: { online: () => [{ aid: 'a' }] } } }, 'shop', 'store');
}

test('volumes at rest can be renamed', async () => {
  await expect(rename({})).resolves.toBeUndefined();
});

test.each([
  ['an update is on trial', { trial: {} }],
  ['a failed update is kept', { keptUpdate: {} }],
  ['an import is pending', { pendingImport: {} }],
  ['a failover waits', { waitMs: 1_000 }],
])('volumes keep their name while %s', async (_, state) => {
  await expect(rename(state)).rejects.toThrow('an update, import or failover of shop has not ended');
});
