import { Records } from '#agent/features/deploy/services/records/records.ts';
import { joinParts } from '#agent/platform/codec/parts-stream.ts';
import { archiveOf } from '#test/sim/agents/fakes/volume-archives.ts';
import { example, type Examples, onApps } from '../example.ts';
import { composeTarget, deploy } from '../set-up.ts';

const named = (_scene, name) => ({ name });
const holder = (scene, app) => scene.holder(app);
const newVersion = (scene, name) => ({ name, target: composeTarget(name, scene.fresh('release')) });
const restart = { after: (scene, app) => deploy(scene, app) };
const inContainer = (_scene, name) => ({ name, command: ['true'] });
const ofSchedule = (_scene, name) => ({ name, schedule: 'dump' });
const REACHES_DATA = { reveals: (_scene, app) => `the data of ${app}` };
const archive = async () => [await archiveOf(new Map([['file', 'text']]))];

async function changedSpec(scene, name) {
  const [{ spec }] = await scene.run('services.list', { name });
  return { name, spec: { ...spec, env: { CHANGED: scene.fresh('') } } };
}

/** An empty folder of a, which a protected service may write. */
async function grantedPath(scene) {
  const path = scene.fresh('/srv/vault');
  await scene.run('services.apply', {
    name: 'vault-files',
    spec: { command: ['true'], replicas: 0, grant: { write: [path] } },
  });
  return { name: 'vault-files', path };
}

async function drillBody(scene, name) {
  const [{ spec }] = await scene.run('services.list', { name });
  const copy = Buffer.from(JSON.stringify({ spec, secrets: {} }));
  return Array.fromAsync(joinParts([[copy], await archive()]));
}

const sourceDigest = (scene, name) =>
  scene.inside('a', 'services', ({ store }) => new Records(store).sourceOf(name).digest);

export const api: Examples = {
  'services.plan': onApps(newVersion),
  'services.deploy': onApps(newVersion),
  'services.deployment': onApps(named),
  'services.cancel': async (scene) => ({ id: (await scene.run('services.deployment', { name: 'vault' })).id }),
  'services.check': onApps(newVersion),
  'services.source': onApps((_scene, name) => ({ name, withPrivate: true })),
  'services.apply': onApps(changedSpec, restart),
  'services.restart': onApps(named),
  'services.rollback': onApps(named),
  'services.scale': onApps((_scene, name) => ({ name, replicas: 0 }), restart),
  'services.spread': {},
  'services.versions': onApps(named),
  'services.catalog-updates': {},
  'services.delegated': {},
  'services.delegate-updates': onApps(named, { from: 'c' }),
  'services.history': {},
  'services.node-needs': { node: 'c' },
  'services.confirm-node': { node: 'c' },
  'services.dismiss': onApps((_scene, name) => ({ name, node: 'a' }), { fails: /left no data/ }),
  'services.set-on-node': onApps((_scene, name) => ({ name, node: 'a', isStopped: true }), { fails: /is not global/ }),
  'services.exec': onApps(inContainer, REACHES_DATA),
  'services.run-schedule': onApps(ofSchedule, { fails: /has no scheduled command/ }),
  'services.restart-container': onApps(named),
  'services.missing-paths': { node: 'a', paths: ['/srv/vault'] },
  'services.definitions': {},
  'services.drill': onApps((_scene, name) => ({ name, bytes: 0 }), { body: drillBody }),
  'services.fill-host-path': example(async (scene) => ({ ...(await grantedPath(scene)), node: 'a' }), {
    body: archive,
  }),
  'services.images': {},
  'services.dependants': (scene) => ({ node: scene.aid('a') }),
  'services.revert-node': (scene) => scene.changesOfA(() => deploy(scene, 'vault', newVersion(scene, 'vault').target)),
  'services.list': {},
  'services.stop': onApps(named, restart),
  'services.request-stop': example({ name: 'vault' }, { after: (scene) => deploy(scene, 'vault') }),
  'services.await-stop': { name: 'absent', nodes: [] },
  'services.logs': onApps(named),
};

export const peer: Examples = {
  'services.job': onApps(named),
  'services.witness-update': onApps((_scene, name) => ({ name, pins: {} }), { fails: /no approval lets/ }),
  'services.report': {},
  'services.known-reports': {},
  'services.progress': {},
  'services.app-keys': { revision: 0, held: [], wasMember: false },
  'services.version-of': example({ name: 'vault', spec: { command: ['true'] } }, { fails: /cannot decrypt/ }),
  'services.lend-keys': { name: 'vault' },
  'services.catalog-offer': { name: 'vault' },
  'services.folders': {},
  'services.missing-here': { paths: ['/srv/vault'] },
  'services.run-schedule-here': onApps(ofSchedule, { to: holder, fails: /has no scheduled command/ }),
  'services.restart-here': onApps(named, { to: holder }),
  'services.private-source': example(async (scene) => ({ name: 'vault', digest: await sourceDigest(scene, 'vault') })),
  'services.compare-files': onApps((_scene, name) => ({ name, volume: 'data', adopt: true }), {
    to: holder,
    body: [{ hashes: [], origin: 'laptop', unread: [] }],
  }),
  'services.exec-here': onApps(inContainer, { ...REACHES_DATA, to: holder, body: [] }),
  'services.drill-here': onApps((_scene, name) => ({ name, bytes: 0 }), { body: drillBody }),
  'services.connect': example(
    { client: 'proxy', name: 'vault', container: 'db', port: 22 },
    { body: [], fails: /runs no container/ },
  ),
  'services.fill-here': example(grantedPath, { body: archive }),
  'services.tail': onApps(named, { to: holder }),
};
