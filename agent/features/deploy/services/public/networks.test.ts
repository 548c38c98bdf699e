import { expect, test } from 'vitest';
import { readSource } from './compose/read-source.ts';
import { isolationOf, namesOn } from './networks.ts';

function read(name, services, networks = {}) {
  const withImages = Object.entries(services).map(([key, service]) => [key, { image: 'a', ...service }]);
  const files = { 'compose.yaml': JSON.stringify({ services: Object.fromEntries(withImages), networks }) };
  const { app, findings } = readSource(name, { files }, []);
  return { name, spec: app.spec, warnings: findings.warnings };
}

test.each([
  ['the default network', { a: {}, b: {} }, [], []],
  ['two networks', { a: { networks: ['front'] }, b: { networks: ['front', 'back'] } }, [], []],
  ['separate networks', { a: {}, b: { networks: ['front'] } }, ['a b', 'b a'], []],
  ['an internal network', { a: { networks: ['default', 'back'] }, b: { networks: ['back'] } }, [], ['b']],
  ["Docker's bridge", { a: {}, b: { network_mode: 'bridge' } }, ['a b', 'b a'], []],
  ['no network of its own', { a: { networks: ['back'] }, b: { network_mode: 'service:a' } }, [], ['a']],
])('containers on %s', (_case, services, apart, internal) => {
  const app = read('shop', services, { front: {}, back: { internal: true } });
  const isolation = isolationOf(app, []);
  expect([isolation.apart.map((pair) => pair.join(' ')), isolation.internal]).toEqual([apart, internal]);
  expect(app.warnings).toEqual([]);
});

test('a default network can be internal, and then publishes no port', () => {
  const app = read('shop', { web: { ports: ['80:80'] } }, { default: { internal: true } });
  expect(isolationOf(app, []).internal).toEqual(['web']);
  expect(app.spec.containers.web.ports).toBeUndefined();
  expect(JSON.stringify(app.warnings)).toContain('ports have no effect on an internal network');
});

test('an external network is internal if another app says so', () => {
  const owner = read('db', { db: { networks: ['back'] } }, { back: { internal: true } });
  const guest = read('wiki', { web: { networks: ['db_back'] } }, { db_back: { external: true } });
  expect(isolationOf(guest, [guest]).internal).toEqual([]);
  expect(isolationOf(guest, [guest, owner]).internal).toEqual(['web']);
});

test('an alias applies only on its network', () => {
  const networks = { proxy: { aliases: ['public', 'both'] }, default: { aliases: ['private', 'both'] } };
  const { web } = read('shop', { web: { networks, container_name: 'till' } }, { proxy: { external: true } }).spec
    .containers;
  const names = ['web', 'shop-web-1', 'till', 'public', 'both'];
  expect(namesOn(['proxy'], 'shop', 'web', web)).toEqual([...names, ...names.map((name) => `${name}.proxy`)]);
});
