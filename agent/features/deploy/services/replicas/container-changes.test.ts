import { expect, test } from 'vitest';
import { resolverOf } from '#agent/platform/workloads/container-arguments.ts';
import { containerChanges, containerFingerprints } from './container-changes.ts';

const db = {
  image: 'db',
  environment: { A: '1', PASSWORD: { secret: 'S', key: 'db' } },
  mounts: [{ type: 'volume', source: 'data', target: '/data' }],
};
const web = { image: 'web', dependsOn: { db: 'started' } };
const vpn = { image: 'vpn', network: { container: 'web' } };
const specOf = (containers = {}, more = {}) => ({
  env: {},
  secrets: { S: 'one' },
  volumes: { data: {}, other: {} },
  containers: { db, web, vpn, ...containers },
  ...more,
});

test.each([
  ['the order of keys', { db: { ...db, environment: { PASSWORD: db.environment.PASSWORD, A: '1' } } }, {}, []],
  ['dependencies, nodes and copies', { web: { image: 'web' } }, { on: ['a'], volumes: { data: { copies: 2 } } }, []],
  ['a new digest', { db: { ...db, pin: { digest: 'new' } } }, {}, ['db']],
  ['the owner of a network', { web: { ...web, user: '1' } }, {}, ['web', 'vpn']],
  ['a volume that moves to another disk', {}, { volumes: { data: { copies: 1 }, other: {} } }, ['db']],
  ['a restart', {}, { generation: 2 }, ['db', 'web', 'vpn']],
  ["the service's variables", {}, { env: { B: '' } }, ['db', 'web', 'vpn']],
])('%s', (_change, containers, more, replaced) =>
  expect(containerChanges(specOf(), specOf(containers, more))).toMatchObject({ replaced, replacedIfValuesChanged: [] }),
);

test('depends_on with restart follows the other container', () => {
  const following = { web: { ...web, restartWith: ['db'] } };
  expect(containerChanges(specOf(following), specOf({ ...following, db: { image: 'new' } })).kept).toEqual([]);
});

test('a new secret replaces a container only if its own values differ', () => {
  const next = specOf({}, { secrets: { S: 'two' } });
  const ofDb = (spec, values) => containerFingerprints(spec, resolverOf({ S: JSON.stringify(values) })).get('db');
  expect(containerChanges(specOf(), next)).toMatchObject({ replacedIfValuesChanged: ['db'], kept: ['web', 'vpn'] });
  expect(ofDb(next, { db: 'a', web: 'new' })).toBe(ofDb(specOf(), { db: 'a' }));
  expect(ofDb(next, { db: 'b' })).not.toBe(ofDb(specOf(), { db: 'a' }));
});
