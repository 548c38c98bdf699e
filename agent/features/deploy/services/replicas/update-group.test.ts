import { expect, test } from 'vitest';
import { serviceSpec } from '../public/spec.ts';
import { partOf, scopeOf, withoutUnchangedFaults } from './update-group.ts';

const volume = (source, readOnly = false) => ({ mounts: [{ type: 'volume', source, target: '/data', readOnly }] });
const specOf = (containers, more = {}) =>
  serviceSpec.parse({
    containers: Object.fromEntries(
      Object.entries({ web: {}, db: {}, dns: {}, ...containers }).map(([name, each]) => [
        name,
        { image: 'a', ...each },
      ]),
    ),
    volumes: { data: {} },
    ...more,
  });

test.each([
  ['nothing', {}, ['web'], []],
  ['its dependency', { web: { dependsOn: { db: 'started' } }, db: volume('data') }, ['db', 'web'], ['data']],
  ['a dependant', { db: { dependsOn: { web: 'started' } } }, ['db', 'web'], []],
  ['the owner of its network', { web: { network: { container: 'db' } } }, ['db', 'web'], []],
  ['a reader of a volume that it writes', { web: volume('data'), db: volume('data', true) }, ['db', 'web'], ['data']],
  ['no writer of a volume that it only reads', { web: volume('data', true), db: volume('data') }, ['web'], []],
])('a changed container is tied to %s, in either version', (_, ties, containers, volumes) => {
  const expected = { changed: ['web'], group: { containers, volumes } };
  expect(scopeOf(specOf(ties), specOf({}), ['web'])).toEqual(expected);
  expect(scopeOf(specOf({}), specOf(ties), ['web'])).toEqual(expected);
});

test('ties that reach every container make the update concern the whole app', () => {
  const spec = specOf({ web: { dependsOn: { db: 'started' } }, db: volume('data'), dns: volume('data') });
  expect(scopeOf(spec, spec, ['web'])).toEqual({ changed: ['web'] });
  expect(scopeOf(spec, spec, ['web', 'db', 'dns'])).toEqual({});
});

test("a group of one container does not get another container's port", () => {
  const spec = specOf({ dns: { ports: [{ host: 53, container: 53 }] } }, { port: 53 });
  const { port, containers } = partOf(spec, { containers: ['web'], volumes: [] });
  expect([port, containers.web.ports]).toEqual([undefined, []]);
});

test('the exits of an unchanged container are left out, and those of a changed one stay', () => {
  const stateOf = (web) => ({
    pid: 0,
    restarts: 4,
    exit: { container: 'dns', kind: 'exited', code: 2 },
    containers: [
      { name: 'dns', state: 'restarting' },
      { name: 'web', state: web },
    ],
    figures: { dns: { restarts: 4 }, web: { restarts: 0, exitCode: 1 } },
  });
  const scope = { changed: ['web'] };
  expect(withoutUnchangedFaults(stateOf('running'), scope)).toMatchObject({ pid: 1, restarts: 0, exit: undefined });
  expect(withoutUnchangedFaults(stateOf('failed'), scope)).toMatchObject({
    pid: 0,
    exit: { container: 'web', code: 1 },
  });
});
