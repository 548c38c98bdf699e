import { sleep } from '../../sim/agents/os/time.ts';
import { example, type Examples, onApps } from '../example.ts';
import { BACKUP, PLANTED_FILE } from '../scene.ts';

const scheduled = { node: 'a', path: BACKUP };
const byHand = { path: '/mnt/usb', computer: 'laptop' };
const good = { mountPoint: '/mnt', generation: 1, objects: 0, bytes: 0, apps: ['vault', 'notes'] };
const schedule = { everyMs: 86_400_000, keep: 30, systemDisk: true };
const request = (app) => ({ from: BACKUP, volume: app });
const pathOf = (_scene, app) => ({ path: `${app}/data` });
const REACHES_DATA = { reveals: (_scene, app) => `the data of ${app}` };
/** restic's first request is never answered. */
const TUNNEL = { ...REACHES_DATA, body: [], isEndless: true };
const source = async (scene, app) => ({ service: app, volume: 'data', snapshot: await scene.newSnapshot(app) });
const watched = async (scene, app) => ({ source: await source(scene, app), excludes: [] });
const watch = async (scene, app) => ({ sources: [await watched(scene, app)], step: 'look' });
const toHolder = { to: (scene, app) => scene.holder(app) };
const file = { path: BACKUP, folder: '' };

async function planned(scene, app = 'notes') {
  const events = await scene.run('backups.plan-restore', { node: 'a', request: request(app) });
  return { id: events.find(({ kind }) => kind === 'plan').id };
}

async function started(scene) {
  const { id } = await planned(scene);
  await scene.run('backups.start-restore', { node: 'a', id });
  return { id };
}

async function secondSchedule(scene) {
  const place = { node: 'c', path: '/srv/second' };
  await scene.run('backups.schedule', { ...place, ...schedule });
  return place;
}

async function recorded(scene) {
  await scene.run('backups.record', byHand);
  return byHand;
}

/** Returns `input` once earlier backup runs have ended, whose results would otherwise count as changes of the next call. */
async function afterRuns(scene, input) {
  await sleep(15_000);
  await scene.until(async () => (await scene.run('operations.list')).every(({ state }) => state !== 'running'));
  return input;
}

const recoveryKey = async (scene) => (await scene.run('backups.recovery-key')).key;

async function privateBlob(scene) {
  const items = await scene.run('backups.state');
  const { item } = items.find((each) => each.item?.kind === 'secret' && each.item.name === 'token');
  return { kind: item.kind, id: item.blobs[0].id };
}

export const api: Examples = {
  'backups.locate': {},
  'backups.plan-restore': onApps((_scene, app) => ({ node: 'a', request: request(app) })),
  'backups.start-restore': onApps(async (scene, app) => ({ node: 'a', ...(await planned(scene, app)) })),
  'backups.follow-restore': async (scene) => ({ node: 'a', ...(await started(scene)) }),
  'backups.restores': {},
  'backups.cancel-restore': started,
  'backups.dependants': (scene) => ({ node: scene.aid('a') }),
  'backups.list': {},
  'backups.apps': {},
  'backups.dates': onApps((_scene, name) => ({ name })),
  'backups.state': {},
  'backups.restic': onApps(async (scene, app) => ({ job: { source: await source(scene, app), excludes: [] } }), TUNNEL),
  'backups.contents': {},
  'backups.watch': onApps(watch),
  'backups.may-browse': onApps(pathOf),
  'backups.files': onApps(pathOf),
  'backups.fetch': onApps((_scene, app) => ({ path: `${app}/data/${PLANTED_FILE}` })),
  'backups.blob': async (scene) => ({ ...(await privateBlob(scene)), on: [scene.aid('a')] }),
  'backups.read': { node: 'a', ...file },
  'backups.recovery-key': {},
  'backups.set-recovery-key': async (scene) => ({ key: await recoveryKey(scene) }),
  'backups.key': {},
  'backups.inherit': example(async (scene) => ({
    key: await scene.run('backups.key'),
    recoveryKey: await recoveryKey(scene),
    formerMeshes: [],
  })),
  'backups.credentials': { path: BACKUP },
  'backups.lock': example({ path: BACKUP }, { isEndless: true }),
  'backups.record-drill': onApps((_scene, name) => ({ name, ok: true, text: '', target: BACKUP })),
  'backups.record-damage': async (scene) => ({ ...(await recorded(scene)), text: 'letter: damaged in the backup' }),
  'backups.last-restore': {},
  'backups.record-restore': { from: byHand.path, isSuccessor: false, isFinished: true, missing: [], more: 0 },
  'backups.find': { path: BACKUP },
  'backups.record': [
    example({ ...byHand, outcome: { good } }),
    example({ path: BACKUP, outcome: { good } }, { from: 'a' }),
  ],
  'backups.unknown-versions': { versions: [] },
  'backups.buckets': {},
  'backups.restore-bucket': (scene) => ({ name: scene.fresh('bucket'), settings: { versioning: 'Enabled' } }),
  'backups.schedule': { ...scheduled, ...schedule },
  'backups.set-up': { ...scheduled, ...schedule },
  'backups.run': (scene) => afterRuns(scene, scheduled),
  'backups.restore-app': onApps((scene, name) => afterRuns(scene, { name })),
  'backups.forget': [example(recorded), example(secondSchedule)],
};

export const peer: Examples = {
  'backups.start-here': onApps(planned),
  'backups.runner-rights': (scene) => ({ node: scene.aid('a') }),
  'backups.run-here': { path: BACKUP },
  'backups.plan-here': onApps((_scene, app) => ({ request: request(app) })),
  'backups.follow-here': started,
  'backups.restore-here': onApps((_scene, name) => ({ name, path: BACKUP })),
  'backups.read-here': file,
  'backups.restic-here': onApps(
    async (scene, app) => ({ source: await source(scene, app), excludes: [], isScheduled: true }),
    { ...TUNNEL, to: (scene, app) => scene.holder(app) },
  ),
  'backups.browse-here': onApps((_scene, app) => ({
    path: `${app}/data/${PLANTED_FILE}`,
    target: BACKUP,
    isListing: false,
  })),
  'backups.watch-here': onApps(watch, toHolder),
  'backups.changed-files-here': { app: 'absent' },
  'backups.measure-here': onApps(async (scene, app) => ({ ...(await watched(scene, app)), isPlan: true }), toHolder),
  'backups.blob-here': privateBlob,
};
