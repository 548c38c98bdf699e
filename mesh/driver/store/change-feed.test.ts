import { expect, test } from 'vitest';
import { encodeMutation } from '#mesh/store/codec.ts';
import { StoreState } from '#mesh/store/state.ts';
import { ChangeFeed } from './change-feed.ts';

const AUTHOR = { id: 'a', trusted: true, voter: true, approved: false };
const PREFIXES = ['', 'k', 'kv/', 'kv/a', 'kv/b', 'kvs/', 'plain'];

function start() {
  const feed = new ChangeFeed();
  const state = new StoreState();
  const called: string[] = [];
  const stops = PREFIXES.map((prefix) => feed.onChange(prefix, () => called.push(prefix)));
  return {
    feed,
    state,
    stop: (prefix) => stops[PREFIXES.indexOf(prefix)](),
    put: (...keys) => {
      const writes = keys.map((key) => ({ kind: 'put', key, value: Uint8Array.of(1) }));
      state.apply(encodeMutation({ kind: 'transaction', writes }), AUTHOR);
      feed.observe(state);
    },
    calls: async () => {
      await Promise.resolve();
      return called.splice(0).sort();
    },
  };
}

test('a change calls the listeners whose prefix matches, and no others', async () => {
  const { put, calls } = start();
  put('kv/a1');
  expect(await calls()).toEqual(['', 'k', 'kv/', 'kv/a']);
  put('plain-key', 'other/a');
  expect(await calls()).toEqual(['', 'plain']);
});

test('changes before a listener runs call it once, and not at all after it has unsubscribed', async () => {
  const { put, stop, calls } = start();
  put('kv/a');
  put('kv/b');
  stop('k');
  expect(await calls()).toEqual(['', 'kv/', 'kv/a', 'kv/b']);
});

test.each([
  ['new keys', ({ feed, state }) => feed.observe(state, true)],
  ['leaving the mesh', ({ feed }) => feed.observe(null)],
  ['a later snapshot', ({ feed, state }) => feed.observe(new StoreState({ ...state.image(), revision: 9 }))],
])('every listener is called after %s', async (_, change) => {
  const started = start();
  started.put('other/a');
  await started.calls();
  change(started);
  expect(await started.calls()).toEqual(PREFIXES);
});
