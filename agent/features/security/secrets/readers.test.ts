import { expect, test } from 'vitest';
import { stub } from '#test/kit/stub.ts';
import { kinds } from './backup.ts';
import { collectReaders } from './readers.ts';
import { start } from './service.ts';

const node = (rights) => ({ aid: 'b', name: 'attic', self: false, access: { rights } });
const platformWith = (rights) => ({
  node: { policy: () => ({ rights }) },
  rpc: { call: async () => ({ key: 'key' }) },
});

test.each([
  ['a trusted node', { receivesSecrets: true }, false, 'strict', true],
  ['a named host', { host: true }, true, 'admission', true],
  ['a host that is not named', { host: true }, false, 'admission', false],
  ['a named host under the strict policy', { host: true }, true, 'strict', false],
  ['a named node that may host nothing', {}, true, 'admission', false],
])('whether a secret is sealed for %s', async (_, rights, areNamed, policy, isAllowed) => {
  const readers = await collectReaders(platformWith(policy), { nodes: [node(rights)], areNamed, known: [] }).catch(
    String,
  );
  expect(readers).toEqual(
    isAllowed ? [{ aid: 'b', name: 'attic', key: 'key' }] : expect.stringContaining('not trusted'),
  );
});

test('a secret is not sealed for nobody', async () => {
  const secrets = stub({ list: async () => ({ entries: [] }), local: stub() });
  const store = stub({ at: () => stub({ cached: () => secrets }) });
  const platform = stub({ ...platformWith('admission'), store, members: stub({ list: () => [node({}), node({})] }) });
  platform.health = { loop: () => stub() };
  const readers = start(platform).api['secrets.readers']({ name: 'token', nodes: [], all: false });
  await expect(readers).rejects.toThrow('say which nodes need token');
});

test('a backup does not get another version of a secret than it asked for', async () => {
  const stored = new Map([['token', { value: { ephemeralKey: 'new' } }]]);
  const platform = stub({
    use: async () => ({ read: async () => 'value' }),
    store: { at: () => ({ local: stored }) },
    members: { self: () => node({}) },
  });
  const read = (version) => Array.fromAsync(kinds[0].readBlob(platform, `token ${version}`), String);
  expect(await read('new')).toEqual(['value']);
  await expect(read('old')).rejects.toThrow('attic has another version of it');
});
