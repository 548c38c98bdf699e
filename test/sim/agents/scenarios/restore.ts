/** Restores from a backup. The world checks all the time that no app serves empty volumes, or ones from two times. */
import assert from 'node:assert/strict';
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { Readable } from 'node:stream';
import { volumes } from '#agent/features/deploy/volumes/feature.ts';
import { joinParts } from '#agent/platform/codec/parts-stream.ts';
import { App, HEAD_FILE } from '../app.ts';
import { archiveOf } from '../fakes/volume-archives.ts';
import { inFeature } from '../remote-device.ts';
import { now, sleep } from '../os/time.ts';
import { BACKUP, Owner } from '../owner.ts';
import type { Scenario, World } from '../world.ts';
import { restoreAppAction } from '#agent/features/maintenance/backups/public/panel-parts.ts';
import { press } from '../page.ts';

const LOCAL_FILES = 'x-robonet: {volumes: {files: {copies: 1}}}\n';

/** An app that has changed since its backup. */
export async function backedUp(world: World, nodes: number, extras = '') {
  const owner = await Owner.setUp(world, nodes, 0);
  const app = world.addApp();
  app.extras = extras;
  assert(await owner.deploy(app));
  await sleep(2_000);
  app.intervalMs = Infinity;
  assert(await owner.backUp());
  app.intervalMs = 500;
  await sleep(5_000);
  const restore = async (from = BACKUP, machine = world.terminal()) => {
    const line = `backup restore --from ${from} ${app.name} --yes`;
    assert(await owner.rewind(app, line, owner.backups.get(app), machine));
    assert(await world.until(() => world.serves(app) && app.rewinds.size === 0, 10_000));
  };
  return { owner, app, restore };
}

/** Breaks one restore after another, each at the next call that changes the disk, until one gets through. */
async function breakEachStep(world: World, isPowerCut: boolean): Promise<void> {
  const { owner, app } = await backedUp(world, 1, LOCAL_FILES);
  const [machine] = world.machines;
  world.faults.begin([machine]);
  for (let step = 1; ; step += 1) {
    let calls = 0;
    machine.callFaults.add((name, effect) => {
      if (!/^volumeDisk\.(unpack|drop|setAside)$/.test(name)) return undefined;
      calls += 1;
      if (calls !== step) return undefined;
      effect();
      if (!isPowerCut) return Promise.reject(new Error(`${name} failed`));
      void world.main.run(() => sleep(0).then(() => machine.powerCut()));
      return new Promise(() => undefined);
    });
    const isDone = await owner.restoreBackup(app);
    machine.callFaults.clear();
    await sleep(1_000);
    machine.powerOn();
    assert(
      await world.until(async () => (await machine.api('backups.restores'))?.length === 0),
      `no end after step ${step}`,
    );
    assert(await world.until(() => world.serves(app)), `no start after step ${step}`);
    await sleep(1_000);
    if (isPowerCut) assert.equal(app.rewinds.size, 0, `it did not resume after step ${step}`);
    if (calls < step) return assert(isDone && step > 6);
  }
}

export const scenarios: Record<string, Scenario> = {
  async 'a backup that finishes while the dialog of Restore is open is not restored'(world) {
    const { app } = await backedUp(world, 1);
    const [machine] = world.machines;
    await world.must(`backup run ${BACKUP} --on a --every 1d --system-disk`);
    const { at } = await machine.api('backups.restore-app', { name: app.name, dryRun: true });
    const lateButton = (api) => {
      const button = restoreAppAction({ api, formatDate: String }, app.name, false);
      const run = async (context) => {
        await world.main.run(() => world.must('backup run'));
        return button.run(context);
      };
      return { ...button, run };
    };

    const { steps, message } = await press(world, lateButton, {});

    const newer = await machine.api('backups.restore-app', { name: app.name, dryRun: true });
    assert(steps.includes(String(at)), steps);
    assert.match(message, new RegExp(`Nothing was done. The new plan: .*${newer.at}`));
    await assert.rejects(machine.api('backups.restore-app', { name: app.name, ifAt: at }), /newest backup .* is now/);
  },

  async 'Restore offers every backup under the date that it had as the newest, and returns to that one'(world) {
    const { app } = await backedUp(world, 1);
    const [machine] = world.machines;
    const runs = [];
    for (const line of [`backup run ${BACKUP} --on a --every 1d --system-disk`, 'backup run', 'backup run']) {
      const notBefore = now();
      await world.must(line);
      const [{ backedUpAt }] = await machine.api('backups.apps');
      runs.push({ at: backedUpAt, notBefore, notAfter: now() });
      await sleep(120_000);
    }
    const { at, ...span } = runs[1];
    const button = (api) => restoreAppAction({ api, formatDate: String }, app.name, false);
    const rewind = { askedAt: now(), notBefore: span.notBefore - 2_000, notAfter: span.notAfter, isConfirmed: false };
    app.rewinds.add(rewind);

    const { fields, steps, message } = await press(world, button, { backup: `${at} ${BACKUP}` });

    const dates = runs.map((run) => String(run.at)).reverse();
    assert.deepEqual(fields[0].choices.map(({ label }) => label).slice(0, 3), dates);
    assert(steps.includes(String(at)) && message.includes(String(at)), steps + message);
    assert(await world.until(() => world.serves(app) && app.rewinds.size === 0, 20_000), 'the data did not return');
    const { times } = await machine.api('backups.files', { path: app.name });
    assert.deepEqual(times.map(String).reverse().slice(0, 3), dates);
    const expired = { name: app.name, from: { at: at + 1, target: BACKUP } };
    await assert.rejects(machine.api('backups.restore-app', expired), /has no backup of app1 from/);
  },

  async 'the question whether data is safe names what has no copy or no backup'(world) {
    const owner = await Owner.setUp(world, 2, 0);
    const app = world.addApp();
    app.extras = LOCAL_FILES;
    assert(await owner.deploy(app));
    await sleep(30_000);
    const ask = () => world.must('do is my data safe');
    assert.match(await ask(), /at risk\.\s+No copy[^:]*: the volume files of app1\.\s+No backup: app1/);
    assert.doesNotMatch(await ask(), /data and no backup/);
    await world.must(`backup run ${BACKUP} --system-disk`);
    assert.doesNotMatch(await ask(), /No backup|No data lacks/);
  },

  async 'a backup without objects counts its volumes'(world) {
    await backedUp(world, 1);
    assert.match(await world.must(`backup run ${BACKUP} --system-disk`), /^backed up 2 volumes to /m);
  },

  async 'a backup gives one file, overwrites none, and names the date that has a deleted one'(world) {
    await Owner.setUp(world, 1, 0);
    for (const name of ['deleted', 'kept']) {
      const body = [await archiveOf(new Map([[name, name]]))];
      await world.machines[0].inAgent(({ host }) =>
        host.platformFor(volumes).api.call('volumes.import', { volume: 'db/data' }, { body: Readable.from(body) }),
      );
      await sleep(3_000);
      await world.must(`backup run ${BACKUP} --system-disk`);
    }
    assert.match(await world.must('backup ls db/data'), /kept/);
    const [asOf] = /--as-of \S+/.exec((await world.robonet('backup get db/data/deleted')).err);
    await world.must(`backup get db/data/deleted ${asOf}`);
    assert.match((await world.robonet('backup get db/data/kept deleted')).err, /deleted exists/);
    assert.equal(readFileSync('deleted', 'utf8'), 'deleted');
    for (const path of ['..', 'db/data/../../..', 'db/data/../../../etc/passwd', '/etc/passwd'])
      assert.match((await world.robonet(`backup get ${path}`)).err, /the backup has no/);
  },

  async 'a backup that fails at once is retried within four minutes'(world) {
    await Owner.setUp(world, 1, 0);
    mkdirSync(BACKUP, { recursive: true });
    writeFileSync(`${BACKUP}/other`, '');
    await world.robonet(`backup run ${BACKUP} --system-disk --on a --every 1d`);
    const isGood = async () => (await world.machines[0].api('backups.list'))[0].lastGood !== null;
    await sleep(8 * 60_000);
    assert(!(await isGood()));
    rmSync(`${BACKUP}/other`);
    assert(await world.until(isGood, 4 * 60_000, 5_000));
    const preview = `backup run ${BACKUP} --system-disk --on a --every 1d --dry-run`;
    assert.doesNotMatch((await world.robonet(preview)).out, /deletes/);
    assert.match((await world.robonet(`${preview} --keep 30`)).out, /12 monthly generations now; the next run deletes/);
  },

  async "an app's restore fills an emptied host path, and no other"(world) {
    const owner = await Owner.setUp(world, 1, 0);
    const { hostFolders } = world.machines[0].workloads;
    const app = new App(0);
    const compose = app.nextCompose.bind(app);
    app.nextCompose = (behaviour) => compose(behaviour).replace("'files:/data'", '$&, /srv/media:/media');
    hostFolders.set('/srv/media', await archiveOf(new Map([['film', 'earlier']])));
    assert(await owner.deploy(app));
    await world.must(`backup run ${BACKUP} --system-disk`);
    for (const present of ['later', '']) {
      hostFolders.set('/srv/media', Buffer.from(present));
      const { code, out, err } = await world.robonet('backup restore app1 --yes');
      assert.deepEqual([code, (out + err).includes('such as /srv/media/film')], present ? [2, true] : [0, false]);
      assert(String(hostFolders.get('/srv/media')).includes(present || 'earlier'));
    }
    hostFolders.delete('/srv/media');
    const failed = await world.robonet(`backup run ${BACKUP} --system-disk`);
    assert.match(failed.out + failed.err, /Check that the disk with \/srv\/media is connected/);
    hostFolders.set('/srv/media', Buffer.from('later'));
    await world.must('app down app1 --yes');
    const incomplete = await world.robonet('backup restore app1 --yes');
    assert.equal(incomplete.code, 2);
    assert.match(incomplete.out + incomplete.err, /such as \/srv\/media\/film/);
    hostFolders.set('/srv/media/film', Buffer.from('later'));
    const kept = await world.robonet('backup restore app1 --yes');
    assert.equal(kept.code, 0);
    assert.match(kept.out + kept.err, /\/srv\/media stays as it is if it holds files/);
    assert.match(kept.out, /\/srv\/media holds files and was NOT restored/);
    await world.must('app down app1 --yes');
    assert.match(await world.must('backup restore app1 --yes'), /\/srv\/media holds files and was NOT restored/);
  },

  async 'a restore needs no settings of that date, and status keeps the damage that it finds'(world) {
    const owner = await Owner.setUp(world, 1, 0);
    assert(await owner.deploy(new App(0)));
    await world.must(`backup run ${BACKUP} --system-disk`);
    const restore = 'backup restore app1 --yes --as-of 1s';
    await sleep(5_000);
    rmSync(`${BACKUP}/mesh`, { recursive: true });
    assert.match(await world.must(restore), /restored 2 volumes/);
    rmSync(`${BACKUP}/restic/volumes/data`, { recursive: true });
    assert.match((await world.robonet(restore)).err, /is damaged/);
    assert.match((await world.robonet('status --json')).out, /RESTORE_STOPPED/);
  },

  'a restore survives a power cut after each step': (world) => breakEachStep(world, true),
  'a restore survives a failure of each step': (world) => breakEachStep(world, false),

  async 'a restore that is interrupted, or lacks a volume, changes nothing'(world) {
    const { app } = await backedUp(world, 1);
    const [machine] = world.machines;
    const archive = await archiveOf(new Map([[HEAD_FILE, '0']]));
    const importing = (...names) =>
      machine.inAgent(({ host }) => {
        const input = { service: app.name, volumes: names.map((name) => ({ name })) };
        return host.platformFor(volumes).api.call('volumes.import-all', input, { body: joinParts([[archive]]) });
      });
    await assert.rejects(importing('files'), /database, which would be from another time/);
    await assert.rejects(importing('files', 'database'), /ended early/);
    await sleep(1_000);
    assert(await world.until(() => world.serves(app)));
    assert.doesNotMatch(await world.must('volume snapshots app1'), /-undo/);
  },

  async 'a restore of volumes keeps and names one that the backup lacks'(world) {
    await Owner.setUp(world, 1, 0);
    const add = async (volume) => {
      const body = [await archiveOf(new Map([['file', volume]]))];
      await world.machines[0].inAgent(({ host }) =>
        host.platformFor(volumes).api.call('volumes.import', { volume }, { body: Readable.from(body) }),
      );
    };
    await add('db/early');
    await world.must(`backup run ${BACKUP} --system-disk`);
    await add('db/late');
    await world.must('service run db --replicas 0 --volume early --volume late --yes -- true');
    await sleep(3_000);
    const { code, err } = await world.robonet(`backup restore --from ${BACKUP} --volume db --yes`);
    assert.equal(code, 0, err);
    assert.match(err, /lacks db\/late/);
    const live = world.machines[0].disk.stored('db').find(({ kind }) => kind === 'live');
    assert.equal(live.volumes.get('late').get('file'), 'db/late');
  },

  async 'a restore fills the blank disk of the only node, and replaces an intact app only if asked'(world) {
    const { app, restore } = await backedUp(world, 1, LOCAL_FILES);
    const [machine] = world.machines;
    const events = await inFeature(machine, 'backups', ({ api, members }) => {
      const request = { from: BACKUP, app: app.name, replace: false };
      return Array.fromAsync(api.stream('backups.plan-restore', { node: members.self().aid, request }));
    });
    assert.match(JSON.stringify(events), /does not replace it/);
    machine.powerCut();
    machine.disk.replaceWithBlank();
    machine.powerOn();
    await sleep(15_000);
    assert(!world.serves(app));
    await restore();
  },

  async 'a restore replaces a holder that has left, and a newer copy stays'(world) {
    const { owner, app, restore } = await backedUp(world, 3, LOCAL_FILES);
    const { holder } = app;
    const newest = String(app.head.id);
    app.intervalMs = Infinity;
    await sleep(10_000);
    owner.discard(holder);
    await sleep(20_000);
    await world.must(`node forget ${holder.name} --yes`);
    await restore();
    const hasNewest = (stored) => stored.volumes.get('database')?.get(HEAD_FILE) === newest;
    assert.match(await world.must('volume snapshots app1'), /\b100\d-1-/);
    assert(world.members.some(({ disk }) => disk.stored(app.name).some(hasNewest)));
  },

  async 'a restore from the disk of a node moves an app that is tied to a dead node'(world) {
    const { owner, app, restore } = await backedUp(world, 3, 'x-robonet: {on: [c]}\n');
    const [a, b, c] = world.machines;
    await world.must('backup run /var/backup --system-disk', b);
    owner.backups.delete(app);
    c.killAgent();
    await sleep(20_000);
    const refused = await world.robonet('backup restore --from /var/backup app1 --yes', a);
    assert.match(refused.err, /a machine still answers/);
    owner.discard(c);
    await restore('/var/backup', a);
  },
};
