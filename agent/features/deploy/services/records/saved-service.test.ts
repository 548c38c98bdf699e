import { expect, test } from 'vitest';
import { effectiveContainers } from '../public/containers.ts';
import { serviceSpec } from '../public/spec.ts';
import { containerGrants, publishedPorts } from '#agent/platform/workloads/container-spec.ts';
import { copyOf, endpointsOf, isolated } from './saved-service.ts';

const web = {
  image: 'web',
  ports: [{ host: 20_000, container: 80 }],
  mounts: [{ type: 'host', source: '/srv/media', target: '/media' }],
};
const copy = { from: 'notes', to: 'old' };

test("a copy takes nothing from the original, and cannot write the original's files", () => {
  const publish = { name: 'wiki', http: 20_000, address: '10.0.0.9' };
  const original = serviceSpec.parse({ containers: { web }, publish, secrets: { A: 'app.notes.1', B: 'mail' } });
  const { spec } = copyOf(original, copy, [original]);
  expect([spec.publish, spec.secrets]).toEqual([{ http: 20_001 }, { A: 'app.old.1', B: 'mail' }]);
  expect(publishedPorts(spec.containers)).toMatchObject([{ port: 20_001 }]);
  expect(containerGrants(spec.containers)).toEqual(['host path /srv/media (read-only)']);
  expect(() => copyOf({ ...original, grant: { write: ['/srv'] } }, copy, [])).toThrow('would share /srv');
});

test("a drill's health check goes to the container behind the service's port", () => {
  const range = { image: 'range', ports: [{ host: 90, container: 8_000, count: 3 }] };
  const spec = serviceSpec.parse({ containers: { web, range } });
  expect(endpointsOf(spec, 92)).toEqual([{ container: 'range', port: 8_002 }]);
  expect(endpointsOf(spec, 93)).toEqual([]);
});

test('the copy in a drill has no grant and no port', () => {
  const rights = {
    network: 'host',
    privileged: true,
    hostNamespaces: ['pid'],
    unconfined: ['seccomp'],
    addCapabilities: ['SYS_ADMIN'],
  };
  const grant = { write: ['/srv/out'], devices: ['/dev/ttyUSB0'] };
  const spec = serviceSpec.parse({ containers: { web: { ...web, ...rights } }, grant, port: 81 });
  const containers = effectiveContainers(isolated(spec, ['/srv/media']));
  expect([containerGrants(containers), publishedPorts(containers)]).toEqual([[], []]);
});
