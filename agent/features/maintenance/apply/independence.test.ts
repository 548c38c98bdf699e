import { expect, test } from 'vitest';
import { concurrentApps } from './independence.ts';

function app(name, { text = '', change = 'created', publish, variables, ...container } = {}) {
  const request = { name, target: { kind: 'compose', source: { files: { 'compose.yaml': text }, variables } } };
  return { request, plan: { name, change, spec: { containers: { web: container }, publish } } };
}
const folder = (source) => ({ mounts: [{ type: 'host', source, target: '/data' }] });
const base64 = (text) => ({ content: Buffer.from(text).toString('base64') });

const first = app('my-db', {
  ports: [{ host: 8080, container: 80 }],
  networks: ['backend'],
  publish: { name: 'store', address: '10.0.0.9' },
  mounts: [...folder('/srv/media').mounts, ...folder('/etc/localtime').mounts],
});

test.each([
  ['its name', { text: 'URL: postgres://My-DB.local/x' }],
  ['its published name in a variable', { variables: { URL: 'http://store.internal' } }],
  ['its name in an executable file', { text: base64('curl my-db.local') }],
  ['its port', { text: 'URL: http://192.168.1.4:8080' }],
  ['its address', { text: 'HOST: 10.0.0.9' }],
  ['its default network', { text: 'networks: {my_db_default: {external: true}}' }],
  ['a shared network', { networks: ['backend'] }],
  ['the same port of the node', { ports: [{ host: 8080, container: 8080 }] }],
  ['a folder inside its folder', folder('/srv/media/films')],
  ['an update', { change: 'updated' }],
])('an app waits for the one before it because of %s', (_, second) => {
  expect([...concurrentApps([first, app('second', second)])]).toEqual([]);
});

test.each([
  ['a port inside its own container', { text: 'ports: ["8081:8080"]', ports: [{ host: 8081, container: 8080 }] }],
  ['a longer name', { text: 'my-dbs' }],
  ["a file of the node's system", folder('/etc/localtime')],
  ['a neighbouring folder', folder('/srv/media2')],
])('an app does not wait because of %s', (_, second) => {
  expect([...concurrentApps([first, app('second', second)])]).toEqual(['second']);
});

test('an app waits for any earlier app that may still start, and no app starts beside an update', () => {
  const apps = [app('a'), app('b'), app('c', { text: 'a.local' }), app('d', { text: 'b.local' })];
  const rest = [app('e', { change: 'updated' }), app('f'), { ...app('g'), plan: undefined }, app('h'), app('i')];
  expect([...concurrentApps([...apps, ...rest])]).toEqual(['b', 'd', 'i']);
});
