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
  },
};
