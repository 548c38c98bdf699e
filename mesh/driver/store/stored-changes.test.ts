import { randomBytes } from 'node:crypto';
import { expect, test } from 'vitest';
import { utf8 } from '#core/bytes/bytes.ts';
import { createNodeCrypto } from '#core/node/crypto.ts';
import { Keyring } from '#mesh/encryption/keyring.ts';
import { NodeStore } from './node-store.ts';

const home = new Keyring(createNodeCrypto());
const scopeKey = home.derive(home.currentKey({ from: 0, to: 0 }, randomBytes), 'kv');
const encrypted = { value: home.encrypt(scopeKey, utf8('private'), randomBytes) };
const plain = { value: utf8('public') };
const CHANGES = [
  { key: 'kv/a', revision: 1, entry: encrypted, previous: null },
  { key: 'kv/a', revision: 2, entry: plain, previous: encrypted },
];

function storeWith(keyring: Keyring): NodeStore {
  const store = new NodeStore({ entropy: randomBytes });
  const history = { floor: 0, after: () => CHANGES };
  store.observe({ keyring, currentKey: () => undefined, store: { revision: 2, history } });
  return store;
}

test('a member gets the changes as they are stored, and can decrypt them', () => {
  const store = storeWith(home);
  expect(store.storedChanges('')).toEqual(CHANGES);
  expect(store.recentChanges('').at(-1).previous.value).toEqual(utf8('private'));
});

test("a remote device's changes lack the values that it can read with a borrowed key, because callers write them to disk", () => {
  const device = new Keyring(createNodeCrypto());
  device.addScopeKeys([scopeKey], 'lent');
  const store = storeWith(device);
  expect(store.decrypt(encrypted).value).toEqual(utf8('private'));
  expect(store.storedChanges('')).toEqual([{ key: 'kv/a', revision: 2, entry: plain, previous: null }]);
});
