/** Backups of a mesh with remote devices. */
import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { StoreKey } from '#agent/features/storage/objects/public/store-key.ts';
import { restoreAppAction } from '#agent/features/maintenance/backups/public/panel-parts.ts';
import { seal } from '#agent/lib/secrets/envelope.ts';
import { App } from '../app.ts';
import { archiveOf } from '../fakes/volume-archives.ts';
import { GlobalApp } from '../global-app.ts';
import { sleep } from '../os/time.ts';
import { BACKUP, Owner } from '../owner.ts';
import { press } from '../page.ts';
import { inFeature, joinAsRemote } from '../remote-device.ts';
import type { Scenario } from '../world.ts';
import { printKey, replaceMesh, RESTORE_ALL } from './restore-operation.ts';

const BACK_UP = `backup run ${BACKUP} --system-disk`;

async function printed(world, line, expectedCode = 0) {
  const { code, out, err } = await world.robonet(line);
  assert.equal(code, expectedCode, out + err);
  return out + err;
}

async function isMarked(world, name) {
  const { nodes } = await world.terminal().api('status');
  return nodes.some((node) => node.name === name && node.access.remote && !node.voter);
}

export const scenarios: Record<string, Scenario> = {
  async 'the host path and the secret of an offline node fail a backup, unless it may be away'(world) {
    const owner = await Owner.setUp(world, 2, 0);
    const [a, b] = world.machines;
    const app = new App(0);
    const compose = app.nextCompose.bind(app);
    app.nextCompose = (behaviour) =>
      `${compose(behaviour)
        .replace("'files:/data'", '$&, /srv/media:/media')
        .replace(/^x-robonet:[^]*/m, '')}x-robonet: {on: [b]}`;
    b.workloads.hostFolders.set('/srv/media', await archiveOf(new Map([['film', 'earlier']])));
    assert(await owner.deploy(app));
    await world.must(`${BACK_UP}`);
    await world.must('node allow b secrets');
    const readers = await a.api('secrets.readers', { name: 'token', nodes: ['b'] });
    await a.api('secrets.set', { name: 'token', envelope: seal('token', 'value', readers) });
    await sleep(1_000);
    b.powerCut();
    await sleep(20_000);
    assert.match(await printed(world, BACK_UP, 2), /secret token: no node/);
    await world.must('node away b --for 2d');
    const report = await printed(world, BACK_UP);
    assert.match(report, /latest data of \/srv\/media of app1, whose node was offline/);
    assert.match(report, /the secret token, whose node was offline/);
    assert.match(await world.must('backup ls /srv/media'), /film/);
  },

  async 'a backup that has missed all the data of an app does not restore it'(world) {
    const owner = await Owner.setUp(world, 1, 0);
    const [a] = world.machines;
    const device = await joinAsRemote(world, await world.addMachine());
    const app = new App(0);
    const compose = app.nextCompose.bind(app);
    app.nextCompose = (behaviour) => `${compose(behaviour).replace(/^x-robonet:[^]*/m, '')}x-robonet: {on: [b]}`;
    assert(await owner.deploy(app));
    await printKey(world);
    await world.must(BACK_UP);
    await device.stopAgent();
    await sleep(150_000);
    assert.match(await printed(world, `backup run ${BACKUP}-new --system-disk`), /app1, whose node was offline/);
    device.startAgent();
    await sleep(60_000);
    assert.equal((await a.api('backups.locate', { app: 'app1' })).from, BACKUP);
    const { code, out, err } = await world.robonet(`backup restore app1 --from ${BACKUP}-new --yes`);
    assert.notEqual(code, 0);
    assert.match(out + err, /has no data of app1/);
  },

  async 'a restore leaves an app on its offline device, and gives the date of its copy'(world) {
    await Owner.setUp(world, 1, 0);
    const device = await joinAsRemote(world, await world.addMachine());
    const app = Object.assign(new GlobalApp(world), { settings: 'on: [b]', writeMs: Infinity });
    assert.equal((await app.deploy()).code, 0);
    await world.must(BACK_UP);
    await printKey(world);
    const restore = `backup restore sensor --from ${BACKUP}`;
    assert.match(await printed(world, `${restore} --dry-run`), /the copy of sensor@b is from 20/);
    world.faults.begin([device]);
    device.powerCut();
    await sleep(150_000);
    assert.match((await world.robonet('status')).out, /b is offline.*\s+As a result, sensor is out of reach/);
    await assert.rejects(world.must(`${restore} --yes`), /the remote device b, which is offline/);
    await printed(world, 'app down sensor', 75);
    const { out, err } = await world.robonet(`${restore} --dry-run`);
    assert.match(out + err, /on b, each with its own data/);
  },

  async 'the page restores one node of a fleet, and says which the backup has missed'(world) {
    await Owner.setUp(world, 1, 0);
    const device = await joinAsRemote(world, await world.addMachine());
    const app = Object.assign(new GlobalApp(world), { writeMs: Infinity });
    assert.equal((await app.deploy()).code, 0);
    // The device has only just joined, so it may get the app after the deployment has ended.
    assert(await world.until(() => app.releases() === '1,1'), app.releases());
    await world.must(`${BACK_UP} --every 24h --on a`);
    world.faults.begin(world.machines);
    device.powerCut();
    await sleep(100_000);
    await world.must('backup run');
    const restore = (set) =>
      press(world, (api) => restoreAppAction({ api, formatDate: String }, 'sensor', true), { set });
    const { fields, steps } = await restore('sensor@a');
    assert.deepEqual(
      fields[0].choices.map(({ label }) => label),
      ['a', 'b', 'All nodes'],
    );
    assert.match(steps, /data of sensor@a to the backup of/);
    device.powerOn();
    await sleep(30_000);
    assert.match((await restore('sensor@b')).steps, /data of sensor@b to a backup from before/);
  },

  async 'a restore brings back pins, stops and absences, and marks a remote device again'(world) {
    await Owner.setUp(world, 1, 0);
    await joinAsRemote(world, await world.addMachine());
    const app = Object.assign(new GlobalApp(world), { writeMs: Infinity });
    assert.equal((await app.deploy()).code, 0);
    for (const line of ['node away b --for 2d', 'app pin sensor --on b', 'app stop sensor --on a', BACK_UP])
      await world.must(line);
    await world.must('app down sensor');
    await world.must('node away b --undo');
    await printKey(world);
    await app.rewind(RESTORE_ALL, world.machines);
    assert.match(await world.must('node away'), /b +2 d/);
    assert(await world.until(() => app.releases() === '-,1'), app.releases());
    await world.must('app start sensor --on a');
    assert.match((await app.deploy()).out, /b is pinned/);
    await world.must('node remote b --undo --yes');
    assert.match(await printed(world, `${RESTORE_ALL} --dry-run`), /would restore remote device b/);
    await app.rewind(RESTORE_ALL, world.machines);
    assert(await isMarked(world, 'b'));
  },

  async 'a restore takes the vote of a former remote device, and marks it'(world) {
    const owner = await Owner.setUp(world, 1, 0);
    await joinAsRemote(world, await world.addMachine());
    await world.must(BACK_UP);
    await printKey(world);
    await world.must('node remote b --undo --yes');
    assert(await owner.join(await world.addMachine()));
    const [founder] = world.machines;
    for (const name of ['b', 'c']) await world.robonet(`voters add ${name}`);
    assert(await world.until(async () => (await founder.api('status')).nodes.every(({ voter }) => voter)));
    assert.match(await world.must(RESTORE_ALL, founder), /restored remote device b/);
    assert(await isMarked(world, 'b'));
  },

  async 'a run that fails on the volumes of a banned device names the commands that clear it'(world) {
    const owner = await Owner.setUp(world, 1, 0);
    const device = await joinAsRemote(world, await world.addMachine());
    for (const app of [new App(0), new App(1)]) {
      const compose = app.nextCompose.bind(app);
      app.nextCompose = (behaviour) => `${compose(behaviour).replace(/^x-robonet:[^]*/m, '')}x-robonet: {on: [b]}`;
      assert(await owner.deploy(app));
      if (app.name === 'app1') await world.must(BACK_UP);
    }
    await printKey(world);
    world.faults.begin(world.machines);
    device.powerCut();
    await world.must('node bar b --yes');
    await sleep(60_000);
    const advisedFor = async (app) => {
      const report = await printed(world, BACK_UP, 2);
      const advice = report.trimEnd().split('\n').at(-1);
      assert.match(advice, new RegExp(`${app} are on b, which is no longer a member`));
      return Array.from(advice.matchAll(/`robonet ([^`]+)`/g), ([, line]) => line);
    };
    const removalOf = (app) => [`app down ${app}`, `volume remove ${app}`];
    assert.deepEqual(await advisedFor('app1'), ['status', 'backup restore app1', ...removalOf('app1')]);
    await world.must('backup restore app1 --yes');
    assert.deepEqual(await advisedFor('app2'), ['status', ...removalOf('app2')]);
    for (const line of removalOf('app2')) await world.must(`${line} --yes`);
    await world.must(BACK_UP);
  },

  async 'no restore lets a banned device back in, and lifting the ban returns it as a remote device'(world) {
    const owner = await Owner.setUp(world, 1, 0);
    const [a] = world.machines;
    const device = await joinAsRemote(world, await world.addMachine());
    const membersOf = async (machine) => (await machine.api('status')).nodes.map(({ name }) => name);
    await world.must('node bar b --yes');
    await world.must(BACK_UP, a);
    await printKey(world);
    await world.must(RESTORE_ALL, a);
    await sleep(60_000);
    assert.deepEqual(await membersOf(a), ['a']);
    await world.must('node unbar b --yes', a);
    assert(await isMarked(world, 'b'));

    await world.must('node bar b --yes', a);
    const founder = await replaceMesh(world, owner);
    await world.must(RESTORE_ALL, founder);
    device.isGone = false;
    device.powerOn();
    await sleep(120_000);
    assert.notEqual((await device.api('status')).mesh.id, (await founder.api('status')).mesh.id);
    assert.deepEqual(await membersOf(founder), [founder.name]);
    owner.discard(device);
  },

  async 'after a rotation, the key that a marked node had opens no later backup'(world) {
    const owner = await Owner.setUp(world, 2, 1);
    const [a] = world.machines;
    await world.must(BACK_UP);
    const known = await a.api('backups.key');
    const oldFile = JSON.parse(await world.must('backup key --json')).path;
    await world.must('node remote b --yes');
    assert(await world.until(async () => (await a.api('objects.data-keys')).length === 1));
    await world.must('backup key --rotate --dry-run');
    assert.equal(await a.api('backups.key'), known);
    await world.must('backup key --rotate');
    const key = await a.api('backups.key');
    assert.notEqual(key, known);
    await a.api('backups.inherit', { key, recoveryKey: null, formerMeshes: [] });
    await sleep(1_000);
    const { value } = await inFeature(a, 'backups', ({ store }) => store.local.get('approved/inheritance'));
    const old = new StoreKey(Buffer.from(known, 'hex'));
    for (const each of [old, new StoreKey(old.derive('secret backup key'))])
      assert.equal(each.open('backup key', Buffer.from(value.sealedKey, 'base64url')), undefined);

    assert.match((await world.robonet('status')).out, /needs another run/);
    await world.must('kv put later yes');
    assert(await owner.backUp());
    assert(readdirSync(BACKUP).some((name) => name.startsWith('mesh-')));
    assert.doesNotMatch((await a.api('status.checked')).problems.map(({ code }) => code).join(), /BACKUP/);
    await world.must(`backup list ${BACKUP} --key-file ${oldFile}`);
    await printKey(world);
    await replaceMesh(world, owner);
    assert(await owner.rewind(world.apps[0], RESTORE_ALL));
    assert.match(await world.must('kv get later'), /yes/);
    await world.must(BACK_UP);
  },
};
