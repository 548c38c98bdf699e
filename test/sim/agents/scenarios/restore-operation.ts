/** Restores that outlast their client or their node, and meshes that were restored from another. */
import assert from 'node:assert/strict';
import { existsSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { LocalStorage } from '#agent/features/maintenance/backups/storage/local-storage.ts';
import { objects } from '#agent/features/storage/objects/feature.ts';
import { App } from '../app.ts';
import { resolveName } from '../browser.ts';
import { workerTasks } from '../fakes/workers.ts';
import { SHARED_FOLDER } from '../os/files.ts';
import { solve } from '../first-remedy.ts';
import { sleep } from '../os/time.ts';
import { BACKUP, Owner } from '../owner.ts';
import type { Scenario, World } from '../world.ts';
import { backedUp } from './restore.ts';

const KEY = `${SHARED_FOLDER}/printed.key`;
export const RESTORE_ALL = `backup restore --from ${BACKUP} --key-file ${KEY} --yes`;
const BACK_UP = `backup run ${BACKUP} --system-disk`;

const hasEnded = (world: World) =>
  world.until(async () => (await world.terminal()?.api('backups.restores'))?.length === 0, 300_000);

const put = (machine, text) =>
  machine.inAgent(({ host }) =>
    host.platformFor(objects).api.call('objects.put', { name: 'file' }, { body: [Buffer.from(text)] }),
  );

/** The victim loses power while the holder unpacks, and the upload breaks off. */
function cutAt(world: World, holder, victim): Promise<void> {
  world.faults.begin([victim]);
  return new Promise((resolve) =>
    holder.callFaults.add((name) => {
      if (name !== 'volumeDisk.unpack') return undefined;
      holder.callFaults.clear();
      void world.main.run(() => sleep(0).then(() => resolve(victim.powerCut())));
      return sleep(1_000).then(() => Promise.reject(new Error('the archive ended early')));
    }),
  );
}

/** Only the printed key and the backup are left. */
export async function replaceMesh(world: World, owner: Owner) {
  for (const machine of world.members) owner.discard(machine);
  rmSync(`${SHARED_FOLDER}/.config`, { recursive: true });
  const machine = await world.addMachine();
  await world.must('init home --no-start');
  await sleep(5_000);
  return machine;
}

export async function printKey(world: World): Promise<string> {
  const text = readFileSync(JSON.parse(await world.must('backup key --json')).path, 'utf8');
  writeFileSync(KEY, text);
  return text;
}

export const scenarios: Record<string, Scenario> = {
  async 'a stored restore finds a removed app on the disk of another node, and outlasts power cuts'(world) {
    const { owner, app } = await backedUp(world, 3, 'x-robonet: {on: [c]}\n');
    const [a, b, c] = world.machines;
    await world.must('backup run /srv/backup --on b --every 1d --system-disk');
    await sleep(3_000);
    await owner.stop(app, 'down');
    await sleep(5_000);
    await world.must('volume remove app1 --yes');
    await world.must('backup run');
    assert(await owner.rewind(app, 'backup restore app1 --yes'));
    await sleep(5_000);

    for (const victim of [b, c]) {
      const restoring = owner.rewind(app, 'backup restore app1 --yes', undefined, a);
      await cutAt(world, c, victim);
      await sleep(20_000);
      const { problems } = JSON.parse((await world.robonet('status --json')).out);
      assert.match(problems.map(({ code }) => code).join(), victim === b ? /RESTORE_STOPPED/ : /RESTORE_RUNNING/);
      victim.powerOn();
      assert(await restoring, `after a power cut of ${victim.name}`);
      await sleep(5_000);
    }

    // The app writes again while the node that runs the restore is off. The world notices if those writes are lost.
    const restoring = owner.rewind(app, 'backup restore app1 --yes', undefined, a);
    const imports = async () => (await c.api('volumes.inventory')).volumes[0].lastImport;
    const before = await imports();
    await world.until(async () => (await imports()) !== before, 30_000, 5);
    b.powerCut();
    const switched = await imports();
    await sleep(20_000);
    b.powerOn();
    assert(await restoring);
    assert.equal(await imports(), switched);

    for (const isCancelled of [true, false]) {
      void world.robonet('backup restore app1 --yes', b);
      await cutAt(world, c, b);
      await sleep(15_000);
      if (isCancelled) await world.must('backup restore app1 --cancel');
      else b.wallOffsetMs += 2 * 86_400_000;
      b.powerOn();
      await sleep(30_000);
      assert.equal(await imports(), switched);
    }
    assert.match((await a.api('backups.restores'))[0].failure, /more than a day/);
    b.wallOffsetMs = 0;
    await sleep(10_000);
    await solve(world, 'RESTORE_STOPPED');
    assert.notEqual(await imports(), switched);
  },

  async 'a removed app is restored from the backup that has its newest copy'(world) {
    const { owner, app } = await backedUp(world, 1);
    const plan = async (options = '') => {
      const { out, err } = await world.robonet(`backup restore app1 --dry-run ${options}`.trim());
      return out + err;
    };
    const remove = async () => {
      await owner.stop(app, 'down');
      await sleep(5_000);
      await world.must('backup run');
    };
    await world.must('backup run /srv/backup --on a --every 1d --system-disk');
    await remove();
    assert.match(await plan(), /reading \/srv\/backup/);
    assert.match(await plan(`--from ${BACKUP}`), /NEWER one is in \/srv\/backup/);

    // The scheduled backup has the latest run, but the other backup has the newer copy of the app.
    assert(await owner.deploy(app));
    await world.must(BACK_UP);
    await remove();
    assert.match(await plan(), new RegExp(`reading ${BACKUP}`));
  },

  async 'a stored restore of a whole mesh resumes by itself, and the printed key opens the later backups'(world) {
    const { owner, app } = await backedUp(world, 1);
    const printed = await printKey(world);
    const second = await replaceMesh(world, owner);
    void owner.rewind(app, RESTORE_ALL, owner.backups.get(app));
    await cutAt(world, second, second);
    second.powerOn();
    assert(await world.until(() => world.serves(app)));
    assert(await hasEnded(world));
    await world.must(`backup key --key-file ${KEY}`);
    await world.must('kv put later yes');
    await world.must(BACK_UP);

    // The app cannot return, and must stay in the backup for the next try.
    await replaceMesh(world, owner);
    writeFileSync(KEY, printed.replace(/(?<=secrets key: )\w{8}/, '00000000'));
    assert.match((await world.robonet(RESTORE_ALL)).err, /typing error/);
    assert.equal((await world.terminal().api('backups.recovery-key')).key, null);
    await world.robonet(BACK_UP);
    writeFileSync(KEY, printed);
    assert(await owner.rewind(app, RESTORE_ALL));
    assert(await world.until(() => world.serves(app)));
    assert.match(await world.must('kv get later'), /yes/);
    await world.must(`backup key --key-file ${KEY}`);
  },

  async 'a stored restore stops without its disk, starts no backup, and resumes once that is mounted'(world) {
    const { owner, app } = await backedUp(world, 1);
    await world.must(`${BACK_UP} --on a --every 1d`);
    await printKey(world);
    const second = await replaceMesh(world, owner);
    const resume = 'backup restore --resume --yes';
    const assertStopped = async ({ err }) => {
      assert.match(err, /its disk is not mounted/);
      assert.deepEqual(await second.api('backups.list'), []);
      assert.match((await world.robonet('status')).out, /has stopped.*\n.*\n.*--resume/);
    };

    const { read } = LocalStorage.prototype;
    LocalStorage.prototype.read = function (path, ...range) {
      if (path.startsWith('restic/volumes/data/') && existsSync(BACKUP)) renameSync(BACKUP, `${BACKUP}.unmounted`);
      return read.call(this, path, ...range);
    };
    try {
      await assertStopped(await world.robonet(RESTORE_ALL));
    } finally {
      LocalStorage.prototype.read = read;
    }
    second.powerCut();
    second.powerOn();
    await sleep(10_000);
    await assertStopped(await world.robonet(resume));

    renameSync(`${BACKUP}.unmounted`, BACKUP);
    assert(await owner.rewind(app, resume));
    assert(await world.until(() => world.serves(app)));
    assert.match(await world.must('backup run'), /is complete: 2 volumes \(.* in all\)/);
    assert.doesNotMatch((await world.robonet('status --json')).out, /RESTORE_/);
  },

  async 'a stored restore on trial leaves the backup to its mesh'(world) {
    const owner = await Owner.setUp(world, 1, 0);
    await world.must(`${BACK_UP} --on a --every 1d`);
    await sleep(5_000);
    await printKey(world);
    const spare = await replaceMesh(world, owner);
    await world.must(`${RESTORE_ALL} --trial`);
    assert.deepEqual(await spare.api('backups.list'), []);
    assert.match((await world.robonet(BACK_UP)).err, /another store/);
  },

  async 'a stored restore that resumes keeps the files that were stored meanwhile'(world) {
    const { owner, app } = await backedUp(world, 1);
    await printKey(world);
    await put(world.terminal(), 'old');
    assert(await owner.backUp());
    const second = await replaceMesh(world, owner);
    void owner.rewind(app, RESTORE_ALL, owner.backups.get(app));
    await cutAt(world, second, second);
    second.powerOn();
    assert(await world.until(() => second.agent && put(second, 'newer').catch(() => false)));
    assert(await hasEnded(world));
    assert.equal((await second.api('objects.list')).objects[0].size, 'newer'.length);
  },

  async 'a stored restore of data alone gives no node the secrets key'(world) {
    const { owner, app } = await backedUp(world, 1);
    assert.match(await printKey(world), /secrets key/);
    workerTasks.length = 0;
    assert(await owner.rewind(app, 'backup restore app1 --yes'));
    assert.deepEqual(
      workerTasks.map(({ key }) => key.includes('secrets key')),
      [false, false],
    );
  },

  async 'a stored restore imports the volumes that were removed while it waited'(world) {
    const { owner, app } = await backedUp(world, 3, 'x-robonet: {on: [c]}\n');
    const [, b, c] = world.machines;
    const line = `backup restore --volume app1 --from ${BACKUP} --yes`;
    assert(await owner.rewind(app, line));
    void owner.rewind(app, line, undefined, b);
    await cutAt(world, c, b);
    await sleep(20_000);
    await owner.stop(app, 'down');
    await sleep(5_000);
    await world.must('volume remove app1 --yes');
    b.powerOn();
    assert(await hasEnded(world));
    assert.equal((await c.api('volumes.inventory')).volumes.length, 2);
  },

  async 'a node that returns after a stored restore gets neither the name nor the backup'(world) {
    const owner = await Owner.setUp(world, 1, 0);
    const [former] = world.machines;
    // It runs in both meshes, so the world does not check it.
    assert(await owner.deploy(new App(0)));
    await world.must(BACK_UP);
    await printKey(world);
    const successor = await replaceMesh(world, owner);
    await world.must(RESTORE_ALL);
    await world.must(BACK_UP);

    successor.powerCut();
    former.isGone = false;
    former.powerOn();
    assert(await world.until(async () => (await resolveName('app1.local')) === former.address));
    successor.powerOn();
    await sleep(45_000);
    assert.equal(await resolveName('app1.local'), successor.address);
    assert.match((await world.robonet('status --json', successor)).out, /former mesh is running at 10.77.0.11/);
    assert.match((await world.robonet(BACK_UP, former)).err, /another mesh was restored/);
    successor.powerCut();
    await sleep(45_000);
    assert.equal(await resolveName('app1.local'), undefined);
  },
};
