/** Schedules outlast the node on which they were set. */
import assert from 'node:assert/strict';
import { IMAGE } from '../app.ts';
import { inject } from '../faults.ts';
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
};
