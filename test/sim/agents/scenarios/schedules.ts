/** Schedules outlast the node on which they were set. */
import assert from 'node:assert/strict';
import { IMAGE } from '../app.ts';
import { inject } from '../faults.ts';
import { sleep } from '../os/time.ts';
import { Owner } from '../owner.ts';
import type { Scenario } from '../world.ts';

const MINUTE = 60_000;

export const scenarios: Record<string, Scenario> = {
  async "an app's unattended updates go on while the node that scheduled them is off"(world) {
    const owner = await Owner.setUp(world, 3, 1);
    const [a, b, c] = world.machines;
    const [app] = world.apps;
    if (app.holder === c) await world.must('volume move app1 --to a');
    await world.must(['auto-update', 'app', 'app1', '--cron', '*/2 * * * *', '--yes'], c);
    await assert.rejects(b.apiWithoutKey('autoupdate.run-app', { name: 'app1' }), /admin/);
    void inject(world, 'power-cut', c, 10 * MINUTE);
    await world.until(() => c.agent === undefined);
    await owner.pushImage(IMAGE, 'newer');
    const list = async () => (await world.robonet('auto-update list', a)).out;
    assert(
      await world.until(async () => (await list()).includes('app1 was updated'), 5 * MINUTE, 10_000),
      await list(),
    );
    assert.doesNotMatch(await list(), /suspended/);
    assert.notEqual((await a.api('services.list', { name: 'app1' }))[0].updatedBy, 'c');
  },

  async 'schedules go on after the node that saved them has lost power, and after it has been removed'(world) {
    const owner = await Owner.setUp(world, 3, 1);
    const [a, b, c] = world.machines;
    if (world.apps[0].holder === c) await world.must('volume move app1 --to a');
    await world.must(['auto-update', 'app', 'app1', '--cron', '* * * * *', '--yes'], c);
    const name = 'auto-update-app-app1';
    const runs = async () => (await a.api('workflows.list', { name })).runs;
    assert(await world.until(async () => (await runs()).length > 0, 2 * MINUTE, 100));
    // The next run starts while c still counts as online.
    await sleep(MINUTE - 1_000);
    void inject(world, 'power-cut', c, 60 * MINUTE);
    await sleep(3 * MINUTE);
    const list = (await world.robonet('workflow list', a)).out;
    assert.doesNotMatch(list, /skipped|failed|waiting/);

    await world.must('node forget c --yes', a);
    await owner.addNode();
    // A running agent remembers that it has verified the schedule's signature.
    for (const machine of [a, b]) {
      await inject(world, 'agent-restart', machine, 1_000);
      await sleep(30_000);
    }
    const before = (await a.api('services.list', { name: 'app1' }))[0].version;
    await owner.pushImage(IMAGE, 'newer');
    const isUpdated = async () => (await a.api('services.list', { name: 'app1' }))[0].version !== before;
    assert(await world.until(isUpdated, 4 * MINUTE, 10_000), (await world.robonet('auto-update list', a)).out);
  },
};
