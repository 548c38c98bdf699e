import { expect, test } from 'vitest';
import { serviceSpec } from '../public/spec.ts';
import { afterCommand, inferOverrides, mergeOverrides } from './overrides.ts';

const app = (fields = {}) => serviceSpec.parse({ containers: { web: { image: 'web' } }, publish: {}, ...fields });
const service = (fields = {}) => serviceSpec.parse({ command: ['serve'], ...fields });
/** Deploys `first`, changes it to `changed` by a command, and deploys `second`. */
const redeploy = (first, changed, second = first) => mergeOverrides(second, changed, afterCommand([], first, changed));

const BY_COMMAND = {
  replicas: 2,
  needs: 'ram>=1G',
  on: ['a'],
  env: { TZ: 'UTC' },
  secrets: { TOKEN: 'token' },
  nodeEnv: { 'room=a.b': { RATE: '5' } },
  port: 8000,
  health: '/',
  memoryBytes: 2 ** 28,
  failover: 'always',
  canary: 'a',
  grant: { write: ['/srv'] },
  volumes: { 'dir.data': { copies: 2 } },
  publish: { name: 'mqtt', address: '10.0.0.9', domains: ['a.example.org'], ports: [{ port: 53, protocol: 'udp' }] },
};

test.each(Object.entries(BY_COMMAND))('%s from a command outlasts two deployments', (field, value) => {
  for (const make of [app, service]) {
    const changed = make({ [field]: value });
    const { spec, kept } = redeploy(make(), changed);
    expect(spec).toEqual(changed);
    expect(mergeOverrides(make(), spec, kept).spec).toEqual(changed);
  }
});

test('a setting that leaves the file ends, beside one that a command made', () => {
  const file = app({ publish: { allow: ['0.0.0.0/0'] }, failover: 'manual' });
  const changed = { ...file, publish: { ...file.publish, address: '10.0.0.9' } };
  expect(redeploy(file, changed, app()).spec).toEqual(app({ publish: { address: '10.0.0.9' } }));
});

test('the later of a command and an edit of the file wins', () => {
  const named = (name) => app({ publish: { name } });
  expect(redeploy(named('a'), named('b')).spec).toEqual(named('b'));
  expect(redeploy(named('a'), named('b'), named('c'))).toEqual({ spec: named('c'), kept: [] });
  expect(afterCommand(afterCommand([], named('a'), named('b')), named('b'), named('a'))).toEqual([]);
});

test("an apply file enforces the values that it states, except the service's address", () => {
  const file = service({ replicas: 3, publish: { address: '10.0.0.1' } });
  const { spec } = redeploy(file, service({ replicas: 2, publish: { address: '10.0.0.2' } }));
  expect(spec).toEqual(service({ replicas: 3, publish: { address: '10.0.0.2' } }));
});

test('a withdrawn name stays away until the file has new settings for it', () => {
  const file = app({ publish: { http: 22_100, ports: [{ port: 80, target: 22_100 }] } });
  const withdrawn = app({ publish: undefined });
  expect(redeploy(file, withdrawn).spec.publish).toBeUndefined();
  const renamed = app({ publish: { ...file.publish, name: 'new' } });
  expect(redeploy(file, withdrawn, renamed).spec).toEqual(renamed);
});

test('an address ends with the name, and a stop is no setting', () => {
  const closed = app({ publish: undefined });
  expect(redeploy(app(), app({ publish: { address: '10.0.0.9' } }), closed)).toEqual({ spec: closed, kept: [] });
  expect(afterCommand([], app(), app({ replicas: 0 }))).toEqual([]);
});

test('without a record, what the earlier file lacked came from a command', () => {
  const current = app({ publish: { address: '10.0.0.9', allow: ['0.0.0.0/0'] }, failover: 'manual' });
  const keptWith = (earlier) => mergeOverrides(app(), current, inferOverrides(current, earlier)).spec;
  expect(keptWith(app({ failover: 'manual' }))).toEqual(app({ publish: current.publish }));
  expect(keptWith(undefined)).toEqual(app({ publish: { address: '10.0.0.9' }, failover: 'manual' }));
});
