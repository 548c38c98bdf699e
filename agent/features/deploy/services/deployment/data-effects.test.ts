import { expect, test } from 'vitest';
import { serviceSpec } from '../public/spec.ts';
import { dataEffects } from './data-effects.ts';
import { planRestoredData } from './rollback-data.ts';

const specOf = (image, source, volume = {}, target = '/data') =>
  serviceSpec.parse({
    containers: { db: { image, mounts: [{ type: 'volume', source, target }] } },
    volumes: { [source]: volume },
  });

test.each([
  ['a new image', specOf('db:2', 'old'), '/a', []],
  ['a renamed volume', specOf('db:1', 'new'), '/a', ['notice volume-empty', 'confirm volume-unused']],
  ['another mount path', specOf('db:1', 'old', {}, '/dat'), '/a', ['confirm volume-path']],
  ['another folder', specOf('db:2', 'old'), '/b', ['confirm other-origin']],
  ['a local volume', specOf('db:2', 'old', { copies: 1 }), '/a', ['notice no-snapshots']],
])('the plan says what %s means for the data', async (_, spec, directory, expected) => {
  const api = { call: async () => ({ volumes: [{ service: 'shop', name: 'old', kind: 'replicated' }] }) };
  const draft = { name: 'shop', acting: { api }, current: specOf('db:1', 'old'), imports: [] };
  const effects = await dataEffects(draft, {
    spec,
    source: { directory },
    earlierSource: { directory: '/a', files: {} },
  });
  expect(effects.map(({ level, kind }) => `${level} ${kind}`)).toEqual(expected);
});

test.each([
  ['replaces the container', { db: 'db:2' }, true, ['notice', 'gets /app/app.db*']],
  ['removes the container', { db: null }, true, ['confirm', 'latest changes in app.db-wal']],
  ['removes a container whose node knows of no such file', { db: null }, false, ['notice', 'They stay in the folder']],
  ['replaces another container', { web: 'web:2' }, true, undefined],
  ['only restarts the app', { generation: 7 }, true, undefined],
])('what a plan that %s says about files beside a mounted file', async (_, change, hasFiles, expected) => {
  const mounts = [{ type: 'volume', source: 'data', subpath: 'app.db', isFile: true, target: '/app/app.db' }];
  const appOf = ({ db = 'db:1', web = 'web:1', generation }) =>
    serviceSpec.parse({
      containers: { web: { image: web }, ...(db && { db: { image: db, mounts } }) },
      volumes: { data: {} },
      generation,
    });
  const parts = {
    platform: { use: async () => ({ hasFilesBeside: async (set) => set === 'shop' && hasFiles }) },
    volumes: { setsOf: () => ['shop'] },
  };
  const acting = { api: { call: async () => ({ volumes: [] }) } };
  const draft = { name: 'shop', parts, acting, current: appOf({}), imports: [] };
  const effects = await dataEffects(draft, { spec: appOf(change) });
  expect(effects).toMatchObject(expected ? [{ level: expected[0], text: expect.stringContaining(expected[1]) }] : []);
});

test("a rollback with data needs that version's snapshot, and the owner's confirmation", async () => {
  const snapshots = ['one', 'one', 'two'].map((from, at) => ({ id: `1-${at}-0`, at, updates: [{ from }] }));
  const spec = specOf('db:1', 'old');
  const failed = [];
  const parts = {
    platform: { api: { call: async () => snapshots } },
    records: {
      find: () => ({ value: { spec } }),
      historyOf: () => [],
      isGlobal: () => false,
      placementOf: () => ({ failed }),
    },
    volumes: { keptUpdateOf: () => undefined },
  };
  const acting = { use: () => ({ versionsOf: () => ({ committed: 'three' }) }) };
  const draft = { name: 'shop', parts, acting, effects: [] };
  await expect(planRestoredData(draft, 'zero', spec)).rejects.toThrow('no reachable node has a snapshot');
  await planRestoredData(draft, 'one', spec);
  expect(draft).toMatchObject({
    restore: '1-1-0',
    effects: [{ level: 'confirm', text: expect.stringContaining('rollback shop three --with-data') }],
  });
  failed.push('three');
  await planRestoredData(draft, 'one', spec);
  expect(draft.effects[1].text).toContain('To get it back, run `robonet volume restore shop`');
});
