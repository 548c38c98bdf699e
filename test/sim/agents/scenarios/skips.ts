/** Skipping idle time. */
import assert from 'node:assert/strict';
import { systemClock } from '#agent/platform/time/clock.ts';
import { DAY } from '#core/time/time.ts';
import { now, sleep } from '../os/time.ts';
import { Owner } from '../owner.ts';
import type { Scenario } from '../world.ts';

export const scenarios: Record<string, Scenario> = {
  async 'a skipped week passes on both clocks, and is no fault'(world) {
    await Owner.setUp(world, 3, 1);
    const [app] = world.apps;
    const clocks = () => app.holder.inAgent(() => ({ ...systemClock.now(), awake: now() }));
    const observe = async () => {
      const { problems } = await app.holder.api('status.checked');
      const { nodes, mesh } = await app.holder.inAgent(({ node }) => node.status());
      return {
        nodes: nodes.map(({ incarnation, liveness }) => [incarnation, liveness]),
        term: mesh.term,
        problems: problems.map(({ code }) => code),
        starts: app.starts.length,
        wasFrozen: app.holder.workloads.fences.wasFrozenSince(app.name, 0),
      };
    };
    const before = await observe();
    const start = await clocks();
    await world.skip(7 * DAY);
    await sleep(15_000);
    const end = await clocks();
    assert.equal(end.mono - start.mono, 7 * DAY + end.awake - start.awake);
    assert.equal(end.wall - start.wall, end.mono - start.mono);
    assert.deepEqual(await observe(), before);
  },
};
