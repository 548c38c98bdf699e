/** Subvolumes that an app makes in its volume, and disks with bad blocks. */
import assert from 'node:assert/strict';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { POOL } from '#agent/features/deploy/volumes/disk/calls.ts';
import { volumes as feature } from '#agent/features/deploy/volumes/feature.ts';
import { VOLUME_LIMITS as LIMITS } from '#agent/features/deploy/volumes/public/limits.ts';
import { isBad, rot, ZEROS } from '../fakes/bad-blocks.ts';
import { solve } from '../first-remedy.ts';
import { inject } from '../faults.ts';
import { SHARED_FOLDER } from '../os/files.ts';
import { now, sleep } from '../os/time.ts';
import { BACKUP, Owner } from '../owner.ts';
import type { Scenario } from '../world.ts';

/** The volume `files` on its holder. */
function volumeOn({ disk }): string {
  const paths = [...disk.medium.trees].filter(([, { volumes }]) => volumes.has('files')).map(([path]) => path);
  const path = paths.findLast((each) => /\/(live-\d+|local\/[^/]+)$/.test(each));
  return `${path.replace(/^.*\/pool/, POOL)}/files`;
}

const filesOn = (machine) => machine.disk.volumeAt(volumeOn(machine));
const problems = async (world) => (await world.terminal()?.api('status.checked'))?.problems ?? [];
const newestOn = (machine) => machine.disk.stored('app1').findLast(({ kind }) => kind === 'snapshot');
const reported = async (world, code) => (await problems(world)).filter((each) => each.code === code);

async function awaitProblems(world, code) {
  assert(await world.until(async () => (await reported(world, code)).length > 0, 90_000, 5_000), `no ${code}`);
  return reported(world, code);
}

/** As the page's button does. */
async function press(world, { code, remedies }, index = 0) {
  const { command, method } = remedies.at(index);
  assert.notEqual(method, null);
  await world.must(`${command.replace('robonet ', '')} --yes`);
  assert(await world.until(async () => (await reported(world, code)).length === 0, 90_000, 5_000), `${code} stays`);
}

async function quietApp(world, nodes, extras = '') {
  const owner = await Owner.setUp(world, nodes, 0);
  const app = world.addApp();
  app.extras = extras;
  app.intervalMs = 10_000;
  assert(await owner.deploy(app));
  assert(await world.until(() => app.holder));
  return { owner, app, holder: app.holder, standby: world.members.find((each) => each !== app.holder) };
}

/** A move that leaves damaged data behind exits with 2. */
async function changeDiskWithLoss(world, machine) {
  const { code, err } = await world.robonet(`store disk ${machine.drives.plugIn()} --erase --on ${machine.name} --yes`);
  assert.equal(code, 2, err);
}

async function moveTo(world, app, to) {
  await world.must(`volume move app1 --to ${to.name}`);
  assert(await world.until(() => app.holder === to));
}

export const scenarios: Record<string, Scenario> = {
  async 'a nested subvolume is in backups and exports, is reported, and survives each change of the subvolume around it'(
    world,
  ) {
    const { owner, app, holder, standby } = await quietApp(world, 2);
    const nest = (name, text = name) =>
      app.holder.disk.writeNested(volumeOn(app.holder), name, new Map([['letter', text]]));
    const assertFolder = async (name) => {
      assert(await world.until(() => world.serves(app)));
      assert.equal(filesOn(app.holder).read(`${name}/letter`), name);
    };
    app.intervalMs = Infinity;
    for (const text of ['first', 'second']) {
      nest('made', text);
      assert(await owner.backUp());
      assert.equal(await world.must(`backup get app1/files/made/letter - --from ${BACKUP}`), text);
    }
    nest('made');
    await world.must(`volume export app1/files ${SHARED_FOLDER}/files.tar`);
    assert.match(readFileSync(`${SHARED_FOLDER}/files.tar`, 'latin1'), /made\/letter/);
    app.intervalMs = 500;
    const [problem] = await awaitProblems(world, 'VOLUME_INCOMPLETE');
    assert.match(problem.text, /copies on other nodes.*files\/made/);
    await solve(world, 'VOLUME_INCOMPLETE');
    await assertFolder('made');

    nest('moved');
    await moveTo(world, app, standby);
    await assertFolder('moved');
    nest('updated');
    assert(await owner.deploy(app, 'exits'));
    await assertFolder('updated');
    nest('disk');
    assert(await owner.changeDisk(standby));
    await assertFolder('disk');
    nest('stopped');
    assert(await owner.stop(app));
    assert(await world.until(() => newestOn(holder).volumes.get('files').has('stopped/letter'), 30_000));
  },

  async 'a former holder keeps the nested subvolume that a failover has lost'(world) {
    const { app, holder } = await quietApp(world, 3);
    app.intervalMs = Infinity;
    holder.disk.writeNested(volumeOn(holder), 'made', new Map([['letter', 'precious']]));
    await sleep(4_000);
    await inject(world, 'power-cut', holder, 60_000);
    const isKept = ({ name, volumes }) => name.endsWith('-unreplicated') && volumes.get('files').has('made/letter');
    assert(await world.until(() => holder.disk.stored('app1').some(isKept), 60_000));
    assert.notEqual((await holder.api('volumes.list', {}))[0].loss, null);
  },

  async 'a single node leaves a failing disk with what it can read or has in its backup, and names the rest'(world) {
    const { owner, holder } = await quietApp(world, 1);
    const write = (files) => Object.entries(files).forEach((file) => filesOn(holder).write(...file));
    write({ saved: 'in the backup', changed: 'before', deleted: 'only in snapshots', fine: 'intact' });
    await world.must('backup run /srv/backup --on a --every 1d --system-disk');
    write({ changed: 'after!' });
    filesOn(holder).remove('deleted');
    for (const text of ['in the backup', 'after!', 'only in snapshots']) rot(holder.disk.medium, text);
    holder.drives.hasUnreadableImage = true;
    const { code, out } = await world.robonet(`store disk ${holder.drives.plugIn()} --erase --yes`);
    assert.equal(code, 2);
    assert.match(out, /files of app1.*: files\/changed$/m);
    assert.match(out, /snapshots of app1 lack a file/);
    assert.match(out, /images were left behind/);
    assert.deepEqual(['saved', 'changed', 'fine'].map(filesOn(holder).read), ['in the backup', ZEROS, 'intact']);
    const salvaged = holder.disk.stored('app1').find(({ volumes }) => volumes.get('files')?.has('deleted.unreadable'));
    assert.equal(salvaged.volumes.get('files').get('changed'), 'before');
    await inject(world, 'power-cut', holder, 1_000);
    const loss = (await awaitProblems(world, 'DATA_DISK_LOSS')).find(({ severity }) => severity === 'critical');
    assert.match(loss.text, /files\/changed/);
    await press(world, loss, -1);
    assert(await owner.backUp());
  },

  async 'a restore takes a damaged file from the volume that it replaces, or else names it'(world) {
    const { owner, app, holder } = await quietApp(world, 1);
    filesOn(holder).write('kept', 'k'.repeat(5_000));
    filesOn(holder).write('gone', 'g'.repeat(5_000));
    filesOn(holder).write('fine', 'intact');
    assert(await owner.backUp());
    for (const file of ['gone', 'fine']) filesOn(holder).remove(file);
    const folder = `${BACKUP}/restic/volumes/data`;
    for (const name of readdirSync(folder, { recursive: true }).filter((each) => each.includes('/'))) {
      const pack = readFileSync(`${folder}/${name}`);
      if (pack.length > 5_000) writeFileSync(`${folder}/${name}`, pack.fill(0, 100, 200));
    }
    app.rewinds.add({ notBefore: -Infinity, notAfter: now(), askedAt: now(), isConfirmed: true });
    const { code, out, err } = await world.robonet(`backup restore --from ${BACKUP} --volume app1 --yes`);
    assert.equal(code, 2);
    assert.deepEqual((out + err).match(/file app1\S+ /g), ['file app1/files/gone: ']);
    assert.deepEqual(['kept', 'fine'].map(filesOn(holder).read), ['k'.repeat(5_000), 'intact']);
  },

  async 'a local volume leaves a failing disk'(world) {
    const { holder } = await quietApp(world, 1, 'x-robonet: {volumes: {files: {copies: 1}}}\n');
    filesOn(holder).write('saved', 'in the backup');
    await world.must('backup run /srv/backup --on a --every 1d --system-disk');
    filesOn(holder).write('new', 'only here');
    for (const text of ['in the backup', 'only here']) rot(holder.disk.medium, text);
    await changeDiskWithLoss(world, holder);
    assert.deepEqual(['saved', 'new'].map(filesOn(holder).read), ['in the backup', ZEROS]);
    assert.partialDeepStrictEqual((await holder.api('disks.list')).losses, [{ names: ['files/new'], count: 1 }]);
    await solve(world, 'DATA_DISK_LOSS');
  },

  async 'a holder takes a damaged file from its standby, and a standby leaves its bad blocks only beside a holder'(
    world,
  ) {
    const { app, holder, standby } = await quietApp(world, 2);
    filesOn(holder).write('photo', 'on both');
    await sleep(5_000);
    rot(holder.disk.medium, 'on both');
    await changeDiskWithLoss(world, holder);
    assert.equal(filesOn(holder).read('photo'), 'on both');
    assert.deepEqual(
      (await holder.api('disks.list')).losses.map(({ kind }) => kind),
      ['left-out'],
    );
    assert(await world.until(() => world.serves(app)));

    app.intervalMs = Infinity;
    await sleep(5_000);
    for (const { disk } of [standby, holder]) rot(disk.medium, 'on both');
    assert.throws(() => filesOn(holder).read('photo'));
    await awaitProblems(world, 'VOLUME_DAMAGED');
    const { err } = await world.robonet(`store disk ${standby.drives.plugIn()} --erase --on ${standby.name} --yes`);
    assert.match(err, /cannot send a new one/);
    filesOn(holder).write('photo', 'replaced');
    await sleep(40_000);
    const resumed = await world.robonet(`store disk --resume --on ${standby.name} --yes`);
    assert.equal(resumed.code, 2);
    assert.match(resumed.out, /these snapshots of app1 are gone/);
    assert(await world.until(() => newestOn(standby).volumes.get('files').get('photo') === 'replaced'));
  },

  async 'the first remedy of a damaged volume brings its file back'(world) {
    const { app, holder } = await quietApp(world, 2);
    filesOn(holder).write('photo', 'on both');
    await sleep(15_000);
    app.intervalMs = Infinity;
    await sleep(5_000);
    rot(holder.disk.medium, 'on both');
    assert.throws(() => filesOn(holder).read('photo'));
    await solve(world, 'VOLUME_DAMAGED');
    assert(await world.until(() => world.serves(app)));
    assert.equal(filesOn(app.holder).read('photo'), 'on both');

    // Nothing has read the standby's copy, so it does not know of its damage.
    await world.must('backup run /srv/backup --on a --every 1d --system-disk');
    await sleep(30_000);
    for (const { disk } of world.members) rot(disk.medium, 'on both');
    assert.throws(() => filesOn(app.holder).read('photo'));
    await solve(world, 'VOLUME_DAMAGED');
    assert(await world.until(() => world.serves(app)));
    assert.equal(filesOn(app.holder).read('photo'), 'on both');
  },

  async "a standby's bad block is repaired before a move, and in its own time"(world) {
    const { app, holder } = await quietApp(world, 3);
    const [{ copies }] = await holder.api('volumes.list', {});
    const standby = world.members.find(({ name }) => name === copies[0].node);
    filesOn(holder).write('photo', 'on all');
    await sleep(5_000);
    const request = { service: 'app1', name: 'files', snapshot: newestOn(standby).name, path: 'photo' };
    await standby.inAgent(async ({ host }) => {
      const { rpc, streams } = host.platformFor(feature);
      await assert.rejects(Array.fromAsync(streams.open(standby.name, 'volumes.send-file', request)), /does not hold/);
      await assert.rejects(rpc.call(standby.name, 'volumes.verify-here', request), /does not hold/);
    });
    rot(standby.disk.medium, 'on all');
    await moveTo(world, app, standby);
    assert.equal(filesOn(standby).read('photo'), 'on all');

    const photoOn = (machine) => newestOn(machine).volumes.get('files').get('photo');
    await sleep(30_000);
    rot(holder.disk.medium, 'on all');
    await holder.inAgent(({ host }) => {
      const { retention } = host.platformFor(feature).state;
      const elapsed = retention.elapsed.bind(retention);
      retention.elapsed = () => elapsed() + LIMITS.verifyStandbyMsMin;
    });
    assert(await world.until(() => !isBad(photoOn(holder)), 90_000));
  },
};
