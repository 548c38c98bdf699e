/** Disks that fill up. */
import assert from 'node:assert/strict';
import type { App } from '../app.ts';
import { largeFile } from '../fakes/file-sizes.ts';
import { inject } from '../faults.ts';
import { sleep } from '../os/time.ts';
import { Owner } from '../owner.ts';
import { cleanUp, leaveFree, runAway, volumeOf } from '../runaway.ts';
import type { Scenario } from '../world.ts';

const add = (sizes: Map<string, number>, key: string, bytes: number) => sizes.set(key, (sizes.get(key) ?? 0) + bytes);
const keeps = (app: App, file: string): boolean =>
  app.holder.disk.stored(app.name).some(({ volumes }) => volumes.values().some((files) => files.has(file)));

export const scenarios: Record<string, Scenario> = {
  async 'a runaway app spares a smaller standby, starts on no other node, and returns by the printed steps'(world) {
    world.hasCard = () => false;
    await Owner.setUp(world, 3, 2);
    const [app, other] = world.apps;
    const [small, large] = world.members.filter((each) => each !== app.holder);
    leaveFree(app.holder);
    leaveFree(small, 0.7e9);
    await runAway(world, app);
    const [{ copies }] = await small.api('volumes.list', { volume: other.name });
    assert(copies.every(({ ageMs }) => ageMs < 10_000));
    await world.must(`volume move ${app.name} --to ${large.name}`);
    await sleep(10_000);
    assert.equal(large.programs(app.name).length, 0);
    const deletion = { volume: 'unprotected/data', path: 'photo' };
    await assert.rejects(small.apiWithoutKey('volumes.delete-file', deletion), /only an admin/);
    await cleanUp(world, app);
  },

  async 'a runaway container stays stopped through a power cut, and other files stop no app'(world) {
    const owner = await Owner.setUp(world, 1, 2);
    const [app] = world.apps;
    const { holder } = app;
    for (let bytes = 900e6; bytes > 50e6; bytes -= 50e6) await sleep(1_000).then(() => leaveFree(holder, bytes));
    await sleep(30_000);
    assert(world.apps.every((each) => world.serves(each)));
    leaveFree(holder);
    await runAway(world, app, (_, bytes) => add(holder.disk.otherFiles, app.name, bytes));
    await inject(world, 'power-cut', holder, 1_000);
    await sleep(20_000);
    assert.deepEqual(
      world.apps.map((each) => world.serves(each)),
      [false, true],
    );
    await owner.start(app);
    assert(await world.until(() => world.serves(app), 5_000));
  },

  async 'a runaway app whose volume is slow to measure is stopped neither early nor late'(world) {
    await Owner.setUp(world, 1, 1);
    const [app] = world.apps;
    const { disk } = app.holder;
    await sleep(10_000);
    disk.walkMs = 50_000;
    leaveFree(app.holder, 4e9);
    await runAway(world, app);
    assert(disk.space().freeBytes < 1.2e9);
  },

  async 'of two apps that share a host path, only the runaway writer stops'(world) {
    const owner = await Owner.setUp(world, 1, 0);
    for (const app of [world.addApp(), world.addApp()]) {
      const compose = app.nextCompose.bind(app);
      app.nextCompose = (behaviour) => compose(behaviour).replace("'files:/data'", "$&, '/srv/media:/media'");
      world.machines[0].workloads.hostFolders.set('/srv/media', new Map());
      await owner.deploy(app);
    }
    await sleep(2_000);
    leaveFree(world.machines[0]);
    await runAway(world, world.apps[1], ({ name, holder: { disk } }, bytes) => {
      add(disk.otherFiles, '/srv/media', bytes);
      add(disk.writtenBytes, name, bytes);
    });
  },

  async 'a limit stops a runaway volume, and steady growth is reported days ahead'(world) {
    await Owner.setUp(world, 1, 1);
    const [app] = world.apps;
    await world.must(`volume limit ${app.name} 700M`);
    await runAway(world, app);
    assert.match(await world.must('volume list'), /7\d\d MiB of 700 MiB/);
    await cleanUp(world, app);
    await world.must(`volume limit ${app.name} none`);
    for (const day of [1, 2, 3]) {
      app.holder.wallOffsetMs += 86_400_000;
      volumeOf(app).write('photos', largeFile(day * 4 * 2 ** 30));
      await sleep(32_000);
    }
    const { out } = await world.robonet('status');
    assert.match(out, /will be full in about 5 days.*app1 grows most/);
    assert.equal(out.match(/^warning .*will be full/gm).length, 1);
    assert.match(await world.must('volume list'), /12 GiB +\+4 GiB\/day/);
  },

  async 'after a runaway file is deleted, only its snapshots make room'(world) {
    await Owner.setUp(world, 1, 2);
    const [app, other] = world.apps;
    const writeAndDelete = async (each: App, file: string, bytes: number) => {
      volumeOf(each).write(file, largeFile(bytes));
      await each.holder.api('volumes.checkpoint', { volume: each.name });
      await sleep(6_000);
      volumeOf(each).remove(file);
    };
    await writeAndDelete(other, 'photo', 1e9);
    await writeAndDelete(app, 'note', 1e6);
    await writeAndDelete(app, 'dump', 20e9);
    await sleep(35_000);
    leaveFree(app.holder, 400e6);
    assert(await world.until(() => !keeps(app, 'dump'), 90_000));
    leaveFree(app.holder, 400e6);
    await sleep(35_000);
    assert(keeps(other, 'photo') && keeps(app, 'note'));
    assert.match((await world.robonet('status')).out, /robonet volume prune app2/);
    assert((await app.holder.api('volumes.prune', { volume: 'app2', dryRun: true })).bytes >= 1e9);
    await world.must('volume prune app2 --yes');
    assert(await world.until(() => !keeps(other, 'photo'), 5_000));
  },

  async 'pruning frees a file that was just deleted, spares history that holds little, and needs no new snapshot'(
    world,
  ) {
    await Owner.setUp(world, 1, 1);
    const [app] = world.apps;
    const checkpoint = () => app.holder.api('volumes.checkpoint', { volume: app.name });
    const writeAndDelete = async (file: string, bytes: number) => {
      volumeOf(app).write(file, largeFile(bytes));
      await checkpoint();
      volumeOf(app).remove(file);
    };
    await writeAndDelete('note', 1_000);
    await checkpoint();
    assert.match(await world.must('volume prune app1 --yes'), /No snapshot/);
    await writeAndDelete('dump', 30 * 2 ** 20);
    assert.match(await world.must('volume prune app1 --dry-run'), /unless files were deleted since/);
    assert.match((await world.robonet('volume prune app1')).err, /about 30 MiB/);
    assert.match(await world.must('volume prune app1 --dry-run'), /about 30 MiB/);
    app.holder.callFaults.add((name) =>
      name === 'volumeDisk.snapshot' ? Promise.reject(new Error('No space left on device')) : undefined,
    );
    assert.match(await world.must('volume prune app1 --yes'), /frees about 30 MiB/);
    assert(await world.until(() => !keeps(app, 'dump'), 70_000));
    assert(keeps(app, 'note'));
  },
};
