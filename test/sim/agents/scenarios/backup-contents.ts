/** Which host paths a backup holds, and how it copies those that keep changing. */
import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import { contentsAction } from '#agent/features/maintenance/backups/page/contents-form.ts';
import { App, IMAGE } from '../app.ts';
import { archiveOf } from '../fakes/volume-archives.ts';
import { SHARED_FOLDER } from '../os/files.ts';
import { solve } from '../first-remedy.ts';
import { sleep } from '../os/time.ts';
import { BACKUP, Owner } from '../owner.ts';
import { press } from '../page.ts';
import { joinAsRemote } from '../remote-device.ts';
import type { Scenario, World } from '../world.ts';

const BACK_UP = `backup run ${BACKUP} --system-disk`;
const SCHEDULE = `${BACK_UP} --on a --every 1d`;
const LARGE = 51e9;

/** One node, with an app that writes to /srv/media and reads /srv/music. */
async function withHostPaths(world: World, more = '') {
  const owner = await Owner.setUp(world, 1, 0);
  const [machine] = world.machines;
  const app = new App(0);
  const compose = app.nextCompose.bind(app);
  app.nextCompose = (behaviour) =>
    compose(behaviour).replace("'files:/data'", `$&, /srv/media:/media, '/srv/music:/music:ro'${more}`);
  for (const path of ['/srv/media', '/srv/music', '/run/media/usb', '/var/log/app', '/var', '/run/dbus'])
    machine.workloads.hostFolders.set(path, await archiveOf(new Map([['film', 'kept']])));
  assert(await owner.deploy(app));
  return machine;
}

async function printed(world: World, line: string, expectedCode = 0): Promise<string> {
  const { code, out, err } = await world.robonet(line);
  assert.equal(code, expectedCode, out + err);
  return out + err;
}

const warns = async (world: World) => (await world.robonet('status --json')).out.includes('BACKUP_INCOMPLETE');
const holds = async (world: World, path: string) => (await world.robonet(`backup ls ${path}`)).out.includes('film');

function choose(world: World, values: Record<string, string>) {
  const button = async (api) => {
    const [backup] = await api.call('backups.list', {});
    return contentsAction(api, backup, backup.schedule);
  };
  return press(world, button, values);
}

export const scenarios: Record<string, Scenario> = {
  async 'backup contents: a writable host path is included, and stays so when it grows'(world) {
    const { liveFiles } = await withHostPaths(world);
    const report = await printed(world, SCHEDULE);
    assert.match(report, /About to include \/srv\/media of app1 on a \(\d/);
    assert.match(report, /is complete/);
    assert.match(report, /not in the backup: \/srv\/music of app1, which it only reads/);
    liveFiles.sizes.set('/srv/media', LARGE);
    await printed(world, 'backup run');
    assert.deepEqual([await holds(world, '/srv/media'), await holds(world, '/srv/music')], [true, false]);
    assert(!(await warns(world)));
    assert.deepEqual(liveFiles.pauses, []);
    await printed(world, 'app down app1 --yes');
    assert.match(await printed(world, 'backup run'), /not in the backup: the definition and any host paths of app1/);
  },

  async "backup contents: a host path in the system's folders is included, undecided or without data"(world) {
    await withHostPaths(world, ', /run/media/usb:/usb, /var/log/app:/log, /var:/host, /run/dbus:/run/dbus');
    const report = await printed(world, SCHEDULE, 2);
    assert.match(report, /lacks \/var of app1, which is a folder of the system/);
    assert.match(report, /not in the backup: \/run\/dbus of app1, which holds no data/);
    await choose(world, { contents4: 'exclude /var' });
    assert.match(await printed(world, 'backup run'), /is complete[^]*\/var of app1 \(excluded\)/);
    assert.deepEqual([await holds(world, '/run/media/usb'), await holds(world, '/var/log/app')], [true, true]);
  },

  async 'backup contents: the first remedy of an incomplete backup completes it'(world) {
    const { liveFiles } = await withHostPaths(world);
    liveFiles.sizes.set('/srv/media', LARGE);
    await printed(world, SCHEDULE, 2);
    await solve(world, 'BACKUP_INCOMPLETE');
    assert(await holds(world, '/srv/media'));
  },

  async 'backup contents: a mounted file that a replica has changed keeps the backup from being complete'(world) {
    mkdirSync(`${SHARED_FOLDER}/app1`, { recursive: true });
    writeFileSync(`${SHARED_FOLDER}/app1/state.json`, 'old');
    const web = { image: IMAGE, restart: 'always', volumes: ['./state.json:/state.json'] };
    const compose = { services: { web }, 'x-robonet': { replicas: 2 } };
    writeFileSync(`${SHARED_FOLDER}/app1/compose.yaml`, JSON.stringify(compose));
    await Owner.setUp(world, 2, 0);
    await world.must(`app up ${SHARED_FOLDER}/app1 --yes`);
    for (const machine of world.machines) machine.liveFiles.mountedFile = 'old';
    assert.match(await printed(world, SCHEDULE), /is complete/);
    world.machines[1].liveFiles.mountedFile = 'new';
    assert.match(await printed(world, 'backup run', 2), /lacks \/state.json of app1, a mounted file that the app has/);
    assert(await warns(world));
    await choose(world, { contents0: 'exclude /state.json' });
    assert.match(await printed(world, 'backup run'), /is complete[^]*\/state.json of app1 \(excluded\)/);
  },

  async 'backup contents: a large host path waits for the owner, who decides on the page'(world) {
    const { liveFiles } = await withHostPaths(world);
    liveFiles.sizes.set('/srv/media', LARGE);
    assert.match(await printed(world, SCHEDULE, 2), /is NOT complete[^]*lacks \/srv\/media of app1, which has 4\d/);
    assert(await warns(world));
    const { fields } = await choose(world, { contents0: 'exclude /srv/media' });
    assert.match(fields[0].hint, /On a, 4\d.* GiB/);
    assert.match(await printed(world, 'backup run'), /is complete[^]*\/srv\/media of app1 \(excluded\)/);
    assert.deepEqual([await warns(world), await holds(world, '/srv/media')], [false, false]);
    await choose(world, { contents0: 'include /srv/media' });
    await printed(world, 'backup run');
    assert.deepEqual([await warns(world), await holds(world, '/srv/media')], [false, true]);
  },

  async 'backup contents: a schedule of release 0.6 gets no host path until the owner follows the advice'(world) {
    await withHostPaths(world);
    await printed(world, `${BACK_UP} --include none`);
    const settings = { node: 'a', path: BACKUP, everyMs: 86_400_000, keep: 30, systemDisk: true };
    const asBefore = (api) => ({
      preview: () => ({ steps: [] }),
      run: ({ approved }) =>
        api
          .call('backups.schedule', settings)
          .then(({ request }) => approved(request))
          .then(() => ({})),
    });
    await press(world, asBefore, {});
    await sleep(30_000);
    const report = await printed(world, 'backup run', 2);
    assert.match(report, /lacks \/srv\/media of app1, which the schedule does not include/);
    assert.deepEqual([await warns(world), await holds(world, '/srv/media')], [true, false]);
    await world.robonet(/To back that up, run `robonet (.*?)`/.exec(report)[1]);
    await printed(world, 'backup run');
    assert.deepEqual([await warns(world), await holds(world, '/srv/media')], [false, true]);
  },

  async "backup contents: a remote device's host path waits for the owner, and its app is paused there"(world) {
    const owner = await Owner.setUp(world, 1, 0);
    const device = await joinAsRemote(world, await world.addMachine());
    const app = new App(0);
    const compose = app.nextCompose.bind(app);
    app.nextCompose = (behaviour) =>
      `${compose(behaviour)
        .replace("'files:/data'", '$&, /srv/media:/media')
        .replace(/^x-robonet:[^]*/m, '')}x-robonet: {on: [b]}`;
    device.workloads.hostFolders.set('/srv/media', await archiveOf(new Map([['film', 'kept']])));
    assert(await owner.deploy(app));
    assert.match(await printed(world, SCHEDULE, 2), /lacks \/srv\/media of app1, which is on the remote device b/);
    device.liveFiles.busy.add('/srv/media');
    assert.match(await printed(world, `${SCHEDULE} --include /srv/media`), /include \/srv\/media of app1 on b \(\d/);
    assert.match(await printed(world, 'backup run'), /is complete/);
    assert.deepEqual([await warns(world), await holds(world, '/srv/media')], [false, true]);
    assert.deepEqual(device.liveFiles.pauses.at(-1), ['app1']);
  },

  async 'backup contents: an app whose files keep changing is paused, unless it has a hold'(world) {
    const { liveFiles, locks } = await withHostPaths(world);
    liveFiles.busy.add('/srv/media');
    const release = locks.take('app1', 'container main', () => true);
    const torn = /\/srv\/media\/db changed during the copy, and app1 was not paused because of the hold/;
    assert.match(await printed(world, BACK_UP, 2), torn);
    assert.match(await printed(world, SCHEDULE, 2), torn);
    assert.deepEqual([await warns(world), liveFiles.pauses], [true, []]);
    release();
    await printed(world, 'backup run');
    assert.deepEqual([await warns(world), liveFiles.pauses, liveFiles.isPaused], [false, [['app1']], false]);
  },
};
