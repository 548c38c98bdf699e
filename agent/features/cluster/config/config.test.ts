import { expect, test } from 'vitest';
import * as z from 'zod';
import { LiveSettings } from '#agent/platform/config/live-settings.ts';
import { defaults } from '#agent/platform/config/load-config.ts';
import { checkValue, findSetting, parseValue } from './public/catalog.ts';
import { entriesAt } from './history.ts';
import { HistoryStore } from './history-store.ts';
import { overlayOf, resolve } from './layers.ts';
import { CONFIG_LIMITS } from './public/limits.ts';
import { stagesOf } from '#agent/platform/control/stages.ts';

const settings = z.strictObject({
  title: z.string().default(''),
  rules: z.record(z.string(), z.strictObject({ above: z.number(), unit: z.string().default('C') })).default({}),
});
const features = [{ name: 'demo', contract: async () => ({ contract: { settings } }) }];
async function typed(key, text) {
  const setting = await findSetting(features, key);
  return checkValue(setting, parseValue(setting, text));
}

test.each([
  ['Log-Level', 'DEBUG', 'debug'],
  ['tasks', 'off', false],
  ['peers', '10.0.0.1, pi.local:7500', ['10.0.0.1', 'pi.local:7500']],
  ['peers', '', []],
  ['labels.os.release', '1.10', '1.10'],
  ['folders.clips', '/srv//clips/', '/srv/clips'],
  ['skills.count', '[wc, -l]', ['wc', '-l']],
  ['demo.title', '[a]: #1', '[a]: #1'],
  ['demo.rules.hot', '{above: 80}', { above: 80 }],
])('%s takes %j', async (key, text, value) => expect(await typed(key, text)).toEqual(value));

test.each([
  ['folder.clips', '/srv', 'did you mean folders.clips'],
  ['demo.rules.hot', '{abov: 80}', 'did you mean above'],
  ['skills.count', 'wc -l', 'skills.count'],
  ['labels.__proto__', 'x', 'not allowed'],
  ['clock_rate', '9', 'only when the agent starts'],
])('%s refuses %j', (key, text, message) => expect(typed(key, text)).rejects.toThrow(message));

test('a feature reads its settings live, with defaults for values that it cannot use', () => {
  const live = new LiveSettings({ ...defaults(), name: 'a', source: null }, '/nonexistent', () => undefined);
  const config = live.forFeature('demo');
  const seen = [];
  config.onChange(() => seen.push(config.read(settings)));
  live.replace({ port: 1 });
  live.replace({ 'demo.title': 5, 'demo.rules.hot': { above: 80 } });
  expect(seen).toEqual([{ title: '', rules: { hot: { above: 80, unit: 'C' } } }]);
});

test('the node layer replaces the local value that it saw, but not a later edit', () => {
  const entries = [{ scope: 'node:n', key: 'port', value: 2, overrides: 1, version: 1 }];
  expect(overlayOf(resolve(entries, { aid: 'n', local: { port: 1 } }))).toEqual({ port: 2 });
  expect(resolve(entries, { aid: 'n', local: { port: 3 } })).toMatchObject([
    { layers: [{ value: 2 }, { value: 3 }], blocked: { value: 2 } },
  ]);
});

test('of two labels, the one set last wins', () => {
  const entries = [5, 4].map((version) => ({ scope: `label:l${version}=x`, key: 'port', value: version, version }));
  expect(overlayOf(resolve(entries, { aid: 'n', local: { 'labels.l4': 'x', 'labels.l5': 'x' } }))).toEqual({ port: 5 });
});

test('stages hold every node once', () => {
  for (let count = 0; count < 40; count += 1) {
    const nodes = Array.from({ length: count }, (_, index) => String(index));
    expect(stagesOf(nodes).flat()).toEqual(nodes);
  }
});

test('trimming the history keeps every value', async () => {
  const keys = new Map();
  const store = new HistoryStore({
    at: (prefix) => ({
      local: {
        list: () => ({
          entries: [...keys].filter(([key]) => key.startsWith(prefix)).map(([key, value]) => ({ key, value })),
        }),
      },
    }),
    requestApproval: ({ writes }) =>
      writes.map(({ kind, key, value }) => (kind === 'put' ? keys.set(key, value) : keys.delete(key))),
  });
  const expected = {};
  for (let version = 1; version <= 300; version += 1) {
    const edit = { scope: 'mesh', key: `k${version % 170}`, value: version % 7 === 0 ? undefined : version };
    expected[edit.key] = edit.value;
    await store.propose(store.local(), { version, edits: [edit] }, '');
  }
  expect(store.local().changes).toHaveLength(CONFIG_LIMITS.historyMax);
  expect(Object.fromEntries(entriesAt(store.local()).map(({ key, value }) => [key, value]))).toEqual(expected);
});
