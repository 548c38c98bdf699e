import { hash } from 'node:crypto';
import { joinParts } from '#agent/platform/codec/parts-stream.ts';
import { archiveOf } from '#test/sim/agents/fakes/volume-archives.ts';
import { sleep } from '#test/sim/agents/os/time.ts';
import { example, type Examples, onApps } from '../example.ts';
import { PLANTED_FILE } from '../scene.ts';
import { composeTarget, deploy, deployOnlyCopy } from '../set-up.ts';

const ofApp = (_scene, app) => ({ volume: app });
const ofVolume = (_scene, app) => ({ volume: `${app}/data` });
const ofService = (_scene, app) => ({ service: app });
const holder = (scene, app) => scene.holder(app);
const standby = (scene, app) => scene.standby(app);
const NO_EARLIER_POOL = { fails: /no volumes of an earlier installation/ };
const archive = () => archiveOf(new Map([['imported', 'text']]));
const oneArchive = { body: async () => [await archive()] };
const allArchives = { body: async () => Array.fromAsync(joinParts([[await archive()]])) };
const epochOf = async (scene, app) => (await scene.volumeRecord(app)).value.epoch;
/** After a move or a restore, the record is pinned until a standby is complete again. With one voter it always is. */
async function takeoverOf(scene, app) {
  if (scene.voters > 1) await scene.until(async () => !(await scene.volumeRecord(app)).value.isPinned, 300_000);
  return { service: app, epoch: await epochOf(scene, app), isHolderOff: true };
}

/** Only the holder may send these to a standby. */
const fromHolder = { from: holder, to: standby };

/** The app has written since. */
async function earlierSnapshot(scene, app) {
  const snapshot = await scene.newSnapshot(app);
  await scene.plant(app);
  return snapshot;
}

/** No newer snapshot or copy depends on it. */
async function spareSnapshot(scene, app) {
  const snapshot = await earlierSnapshot(scene, app);
  await scene.newSnapshot(app);
  await sleep(300);
  return { volume: app, snapshot };
}

/** The standby has it. */
async function replicatedSnapshot(scene, app) {
  await scene.newSnapshot(app);
  await sleep(500);
  return scene
    .machine(scene.standby(app))
    .disk.stored(app)
    .findLast(({ kind }) => kind === 'snapshot').name;
}

/** A protected app that does not fail over by itself, and whose holder is switched off. */
async function stranded(scene) {
  const machine = await scene.addMember();
  const service = scene.fresh('vault-stranded');
  await deploy(scene, service, composeTarget(service, 'first', `{on: [${machine.name}, c], failover: manual}`));
  if (scene.holder(service) === 'c') await scene.run('volumes.move', { volume: service, to: machine.name });
  await scene.until(() => scene.holder(service) === machine.name);
  await sleep(2_000);
  await scene.switchOff(machine);
  await scene.until(() => scene.inside('c', 'volumes', ({ members }) => members.hasFailed(scene.aid(machine.name))));
  return { service, epoch: await epochOf(scene, service), isHolderOff: true };
}

async function spareFile(scene, app) {
  await scene.machine(scene.holder(app)).inAgent(() => scene.files(app).write('spare', 'text'));
  return 'spare';
}

const copiedFile = async (scene, app) => ({ path: await spareFile(scene, app), sha256: hash('sha256', 'text') });

const newFile = (scene) => ({ path: scene.fresh('upload'), bytes: 4 });
const NEW_CONTENT = { body: [Buffer.from('scan')] };

async function stoppedApp(scene) {
  const volume = scene.fresh('scrap');
  await deployOnlyCopy(scene, volume, 'c');
  await scene.run('services.stop', { name: volume });
  return { volume };
}

async function reportedLoss(scene, app) {
  const { value } = await scene.volumeRecord(app);
  const loss = { node: scene.aid('d'), since: Date.now(), maxMs: 1_000 };
  await scene.inside('a', 'volumes', ({ store }) => store.put(`trusted/sets/${app}`, { ...value, loss }));
  return { volume: app };
}

async function renewal(scene, app) {
  const { revision, value } = await scene.volumeRecord(app);
  return { service: app, revision, epoch: value.epoch, newest: null, ageMs: null, isBroken: false };
}

/** It names b as the holder. */
async function stolenRecord(scene, app) {
  const { revision, value } = await scene.volumeRecord(app);
  return { service: app, revision, value: { ...value, epoch: value.epoch + 1, holder: scene.aid('b') } };
}

export const api: Examples = {
  'volumes.list': {},
  'volumes.snapshots': onApps(ofApp),
  'volumes.usage': onApps(ofApp),
  'volumes.retention': onApps(ofApp),
  'volumes.set-retention': onApps((_scene, app) => ({ volume: app, weekly: 9 })),
  'volumes.remove-snapshot': onApps(spareSnapshot),
  'volumes.sizes': onApps(ofApp),
  'volumes.space': {},
  'volumes.set-limit': onApps((_scene, app) => ({ volume: `${app}/data`, bytes: 2 ** 33 })),
  'volumes.delete-file': onApps(async (scene, app) => ({ volume: `${app}/data`, path: await spareFile(scene, app) })),
  'volumes.prune': onApps(async (scene, app) => ({ volume: (await spareSnapshot(scene, app)).volume })),
  'volumes.move': onApps((scene, app) => ({ volume: app, to: scene.standby(app) })),
  'volumes.take-over-from': { node: 'd' },
  'volumes.folders': onApps((_scene, app) => ({ service: app })),
  'volumes.claim-folders': onApps((_scene, app) => ({ service: app, folders: [], proof: '0'.repeat(64) }), {
    fails: /cannot show volumes/,
  }),
  'volumes.recover': example({ on: 'a' }, NO_EARLIER_POOL),
  'volumes.restore': onApps(async (scene, app) => ({ volume: app, snapshot: await earlierSnapshot(scene, app) })),
  'volumes.import': onApps(ofVolume, oneArchive),
  'volumes.import-all': onApps((_scene, app) => ({ service: app, volumes: [{ name: 'data' }] }), allArchives),
  'volumes.fingerprint': onApps(ofApp),
  'volumes.export': onApps(ofVolume),
  'volumes.files': onApps(ofVolume),
  'volumes.read-file': onApps(async (scene, app) => ({ volume: `${app}/data`, path: await spareFile(scene, app) })),
  'volumes.read-files': onApps(async (scene, app) => ({ volume: `${app}/data`, names: [await spareFile(scene, app)] })),
  'volumes.delete-copied': onApps(async (scene, app) => ({ volume: `${app}/data`, ...(await copiedFile(scene, app)) })),
  'volumes.write-file': onApps((scene, app) => ({ volume: `${app}/data`, ...newFile(scene) }), NEW_CONTENT),
  'volumes.inventory': {},
  'volumes.take-snapshot': onApps(ofApp),
  'volumes.checkpoint': onApps(ofApp),
  'volumes.remove': example(stoppedApp, { accepts: /scrap/ }),
  'volumes.dismiss': onApps(reportedLoss),
};

export const peer: Examples = {
  'volumes.window-here': {},
  'volumes.sizes-here': onApps(ofService, { to: holder }),
  'volumes.space-here': onApps(ofService, { to: holder }),
  'volumes.prunable': onApps(ofService, { to: holder }),
  'volumes.delete-here': onApps(
    async (scene, app) => ({ service: app, name: 'data', path: await spareFile(scene, app) }),
    { to: holder },
  ),
  'volumes.files-here': onApps((_scene, app) => ({ service: app, name: 'data' }), { to: holder }),
  'volumes.read-here': onApps(
    async (scene, app) => ({ service: app, name: 'data', path: await spareFile(scene, app) }),
    { to: holder },
  ),
  'volumes.read-snapshot-here': onApps(
    async (scene, app) => ({ service: app, name: 'data', path: PLANTED_FILE, snapshot: await scene.newSnapshot(app) }),
    { to: holder },
  ),
  'volumes.write-here': onApps((scene, app) => ({ service: app, name: 'data', ...newFile(scene) }), {
    ...NEW_CONTENT,
    to: holder,
  }),
  'volumes.read-files-here': onApps(
    async (scene, app) => ({ service: app, name: 'data', names: [await spareFile(scene, app)] }),
    { to: holder },
  ),
  'volumes.delete-copied-here': onApps(
    async (scene, app) => ({ service: app, name: 'data', ...(await copiedFile(scene, app)) }),
    { to: holder },
  ),
  'volumes.report': onApps(ofService, { to: holder }),
  'volumes.measure': onApps(ofService, { to: holder }),
  'volumes.renew': onApps(renewal, fromHolder),
  'volumes.renew-all': onApps(
    async (scene, app) => ({ renewals: [{ ...(await renewal(scene, app)), digest: '' }] }),
    fromHolder,
  ),
  'volumes.seal': onApps(async (scene, app) => ({ service: app, epoch: await epochOf(scene, app) }), {
    to: holder,
    fails: /not taking over/,
  }),
  'volumes.leaving': onApps(() => ({}), { to: holder }),
  'volumes.set-aside': onApps(
    (_scene, app) => ({ service: app, snapshot: '999-1-1-unreplicated', volumes: [], bytes: 0 }),
    { to: holder, fails: /does not take the snapshot/ },
  ),
  'volumes.swap': onApps(stolenRecord, { to: holder, fails: /may not/ }),
  'volumes.keep-snapshot': onApps(ofService, { to: holder }),
  'volumes.snapshot': onApps(ofService, { to: holder }),
  'volumes.fingerprint-here': onApps(ofService, { to: holder }),
  'volumes.has-lost': onApps(ofService, { to: holder }),
  'volumes.verify-here': onApps(ofService, fromHolder),
  'volumes.edit-undo-points': onApps((_scene, app) => ({ service: app, edit: { kind: 'data' } }), { to: holder }),
  'volumes.take-over': [
    ...onApps(takeoverOf, {
      to: standby,
      fails: ({ voters }) => (voters === 1 ? /may still be running/ : undefined),
      // The app starts on the new holder only once the former holder's lease has ended.
      after: () => sleep(60_000),
    }),
    example(stranded, { to: 'c', isLast: true, after: () => sleep(60_000) }),
  ],
  'volumes.receive': onApps(
    async (scene, app) => ({
      service: app,
      epoch: await epochOf(scene, app),
      snapshot: await scene.newSnapshot(app),
      ageMs: 0,
    }),
    { ...fromHolder, body: [] },
  ),
  'volumes.send': onApps(
    async (scene, app) => ({ service: app, snapshot: await replicatedSnapshot(scene, app) }),
    fromHolder,
  ),
  'volumes.send-file': onApps(
    async (scene, app) => ({
      service: app,
      name: 'data',
      snapshot: await replicatedSnapshot(scene, app),
      path: PLANTED_FILE,
    }),
    fromHolder,
  ),
  'volumes.hand-over': onApps((scene, app) => ({ service: app, to: scene.standby(app) }), { to: holder }),
  'volumes.roll-back': onApps(async (scene, app) => ({ service: app, snapshot: await earlierSnapshot(scene, app) }), {
    to: holder,
  }),
  'volumes.unpack': onApps((_scene, app) => ({ service: app, name: 'data', isLocal: false }), {
    ...oneArchive,
    to: holder,
  }),
  'volumes.unpack-all': onApps((_scene, app) => ({ service: app, volumes: [{ name: 'data' }], takesOver: false }), {
    ...allArchives,
    to: holder,
  }),
  'volumes.recover-here': example({}, NO_EARLIER_POOL),
  'volumes.pack': onApps(
    async (scene, app) => ({
      service: app,
      name: 'data',
      snapshot: await scene.newSnapshot(app),
      isScheduledBackup: true,
    }),
    { to: holder },
  ),
};
