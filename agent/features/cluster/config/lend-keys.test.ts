import { expect, test } from 'vitest';
import { pack } from '#agent/platform/codec/payload.ts';
import { INTENT_KEYS } from '#agent/platform/operations/records.ts';
import { lendKeys } from './lend-keys.ts';

/** Returns the scopes whose keys a voter lends to `cabin`. The node `home` has called `cabin` for operation 1. */
function lent(key, { labels = {}, caller = 'home' } = {}) {
  const platform = {
    node: { store: { local: { get: () => ({ value: pack({}) }) } }, keys: { export: (scopes) => scopes } },
    members: { get: (aid) => ({ aid, access: { remote: aid !== 'home' } }) },
    rpc: { call: async (_node, _method, { operation, device }) => operation === '1' && device === 'cabin' },
    use: async () => ({ labelsOf: () => new Map(Object.entries(labels)) }),
  };
  return lendKeys(platform, 'cabin', { key, caller });
}

test.each([
  ['kv/data/door', 'read-kv', 'kv'],
  ['backups/schedules/daily', 'read-backups', 'backups'],
])('the key of %s is lent only with the label %s', async (key, label, scope) => {
  expect(await lent(key)).toEqual([]);
  expect(await lent(key, { labels: { [label]: 'no' } })).toEqual([]);
  expect(await lent(key, { labels: { [label]: 'yes' } })).toEqual([scope]);
});

test("an operation's key is lent only if a node of the main site has called the device for it", async () => {
  expect(await lent(`operations/${INTENT_KEYS}1`)).toEqual(['operation/1']);
  expect(await lent(`operations/${INTENT_KEYS}2`)).toEqual([]);
  expect(await lent(`operations/${INTENT_KEYS}1`, { caller: 'shed' })).toEqual([]);
});
