import { expect, test } from 'vitest';
import { readSource } from '../public/compose/read-source.ts';
import { withDockerVolumes } from './docker.ts';
import { withImageVolumes } from './image-volumes.ts';

const draftWith = (more = {}) => ({
  name: 'site',
  imports: [],
  effects: [],
  imageVolumes: new Map(Object.entries({ php: ['/html'], php2: ['/html'], plain: [], plain2: [] })),
  acting: { members: { list: () => [] } },
  parts: { records: { historyOf: () => [] } },
  ...more,
});
const pinned = (spec, suffix = '') => ({
  ...spec,
  containers: Object.fromEntries(
    Object.entries(spec.containers).map(([name, each]) => [name, { ...each, pin: { digest: each.image + suffix } }]),
  ),
});

function deploy(services, draft = draftWith(), more = {}) {
  const file = JSON.stringify({ services: { ...services, app: { image: 'php' } }, ...more });
  const { app } = readSource('site', { files: { 'compose.yaml': file } }, []);
  return withImageVolumes(draft, pinned(withDockerVolumes(draft, app.spec, [], app.volumesFrom)), app);
}
const SHARED = { type: 'volume', source: 'anon._app.html', target: '/html', noCopy: true };
const CRON = { cron: { image: 'php', volumes_from: ['app'] } };

test("volumes_from passes on an image's volume, also through another container and read-only", () => {
  const { containers, volumes } = deploy({
    backup: { image: 'plain', volumes_from: ['web:ro'] },
    web: { image: 'plain', volumes_from: ['app'] },
  });
  expect(containers.web.mounts).toEqual([SHARED]);
  expect(containers.backup.mounts).toEqual([{ ...SHARED, readOnly: true }]);
  expect(Object.keys(volumes)).toEqual(['anon._app.html']);
});

test("a volume from another container replaces the image's own, but not a mount of the file", () => {
  const { containers } = deploy({ ...CRON, web: { image: 'plain', volumes_from: ['app'], tmpfs: ['/html'] } });
  expect(containers.cron.mounts).toEqual([SHARED]);
  expect(containers.web.mounts).toMatchObject([{ type: 'tmpfs' }]);
});

test('an update of the images keeps the shared volume, and the next deployment changes nothing', () => {
  const services = { web: { image: 'plain', volumes_from: ['app'] } };
  const current = deploy(services);
  expect(withImageVolumes(draftWith({ current }), pinned(current, '2')).containers.web.mounts).toEqual([SHARED]);
  expect(deploy(services, draftWith({ current }))).toEqual(current);
});

test('a container keeps a volume of its own that may have data, and the plan says so', () => {
  const draft = draftWith({ current: deploy({ cron: { image: 'php' } }) });
  expect(deploy(CRON, draft).containers.cron.mounts).toMatchObject([{ source: 'anon._cron.html' }]);
  expect(draft.effects).toMatchObject([{ text: expect.stringContaining('cron keeps its own volume at /html') }]);
});

test('a volume that two containers share in Docker moves in as one volume', () => {
  const fromDocker = ['cron', 'app'].map((container) => ({ container, target: '/html', path: '/docker/html' }));
  const draft = draftWith({ fromDocker });
  expect(deploy(CRON, draft).containers.cron.mounts).toEqual([SHARED]);
  expect(draft.imports).toMatchObject([{ volume: 'anon._app.html' }]);
});

test("an app with several replicas is refused if volumes_from would lack an image's volume", () => {
  expect(() => deploy(CRON, draftWith(), { 'x-robonet': { replicas: 2 } })).toThrow('volumes_from cannot give cron');
});
