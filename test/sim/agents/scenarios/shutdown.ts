import assert from 'node:assert/strict';
import { sleep } from '../os/time.ts';
import { Owner } from '../owner.ts';
import type { Scenario } from '../world.ts';

export const scenarios: Record<string, Scenario> = {
  async 'the only voter hands over to a standby that has just been allowed to work'(world) {
    await Owner.setUp(world, 2, 1);
    const [voter, other] = world.machines;
    const [app] = world.apps;
    await world.must(`volume move ${app.name} --to b`);
    await world.until(() => app.holder === other);
    await world.must('config set tasks false --node b');
    await world.until(() => app.holder === voter);
    await world.must('config set tasks true --node b');
    await sleep(2_000 * world.rng.next());
    await voter.shutDown();
    assert(await world.until(() => app.holder === other, 20_000));
  },
};
