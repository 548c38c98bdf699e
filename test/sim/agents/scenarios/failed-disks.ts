import assert from 'node:assert/strict';
import { inject } from '../faults.ts';
import { sleep } from '../os/time.ts';
import { Owner } from '../owner.ts';
import type { Scenario } from '../world.ts';

export const scenarios: Record<string, Scenario> = {
  async 'an app fails over from a full card that has no room for its last snapshot'(world) {
    world.hasCard = () => true;
    await Owner.setUp(world, 3, 1);
    const [app] = world.apps;
    const { holder } = app;
    holder.callFaults.add((name) =>
      name === 'volumeDisk.snapshot' && !holder.disk.isWritable()
        ? Promise.reject(new Error('No space left on device'))
        : undefined,
    );
    await sleep(10_000);
    void inject(world, 'disk-full', holder, 600_000);
    assert(await world.until(() => app.holder !== holder, 35_000));
  },

  async 'a backup that failed on lost volumes follows from that loss, and offers no second run'(world) {
    const owner = await Owner.setUp(world, 1, 1);
    const [machine] = world.machines;
    world.faults.hasDestroyed = true;
    machine.powerCut();
    machine.disk.replaceWithBlank();
    machine.powerOn();
    await sleep(30_000);
    assert.equal(await owner.backUp(), false);
    await sleep(10_000);
    const { problems } = await machine.api('status.checked');
    const { cause, remedies } = problems.find(({ code }) => code === 'BACKUP_FAILED');
    assert.equal(problems[cause].code, 'VOLUME_UNAVAILABLE');
    assert.deepEqual(remedies, []);
    await owner.stop(world.apps[0]);
    assert.match((await world.robonet('app start app1')).err, /lost its volumes[^]*robonet status/);
  },

  async 'the volumes of a stopped app leave a dead disk, and no loss is stated'(world) {
    world.hasCard = () => true;
    const owner = await Owner.setUp(world, 3, 1);
    const [app] = world.apps;
    const { holder } = app;
    await sleep(10_000);
    await owner.stop(app);
    await sleep(6_000);
    void inject(world, 'disk-missing', holder, 600_000);
    await sleep(35_000);
    const [volume] = await holder.api('volumes.list', {});
    assert.notEqual(volume.holder, holder.name);
    assert.equal(volume.loss, null);
    assert.deepEqual((await holder.api('disks.list')).services, []);
    assert(await owner.start(app));
    assert(await world.until(() => world.serves(app)));
    assert.deepEqual(app.lost, []);
  },

  async 'a stopped app waits for a dead disk that has its last changes'(world) {
    const owner = await Owner.setUp(world, 3, 1);
    const [app] = world.apps;
    const { holder } = app;
    await sleep(4_000);
    holder.callFaults.add((name) =>
      name === 'volumeDisk.snapshot' ? Promise.reject(new Error('I/O error')) : undefined,
    );
    await sleep(2_000);
    await owner.stop(app);
    await sleep(6_000);
    void inject(world, 'disk-missing', holder, 600_000);
    await sleep(25_000);
    assert.equal((await holder.api('volumes.list', {}))[0].holder, holder.name);
  },

  async 'a stopped app that has run again before its dead disk states a loss'(world) {
    const owner = await Owner.setUp(world, 3, 1);
    const [app] = world.apps;
    const { holder } = app;
    await owner.stop(app);
    await sleep(6_000);
    holder.callFaults.add((name) =>
      name === 'volumeDisk.wasWritten' ? Promise.reject(new Error('I/O error')) : undefined,
    );
    await owner.start(app);
    await sleep(2_000);
    void inject(world, 'disk-missing', holder, 600_000);
    assert(await world.until(() => app.holder !== holder, 40_000));
    assert.notEqual((await holder.api('volumes.list', {}))[0].loss, null);
  },
};
