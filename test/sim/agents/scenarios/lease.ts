/** How a lease is kept, lost and taken over. */
import assert from 'node:assert/strict';
import type { App } from '../app.ts';
import { inject } from '../faults.ts';
import type { SimMachine } from '../machine.ts';
import { now, sleep } from '../os/time.ts';
import { Owner } from '../owner.ts';
import type { Scenario, World } from '../world.ts';

async function viewOf(machine: SimMachine, app: App) {
  const [view] = await machine.api('volumes.list', { volume: app.name });
  return view;
}

async function oneApp(world: World) {
  await Owner.setUp(world, 3, 1);
  await sleep(4_000);
  const [app] = world.apps;
  const { holder } = app;
  return { app, holder, other: world.machines.find((each) => each !== holder) };
}

/** Returns what plugs it in again. */
function unplug(world: World, machine: SimMachine): () => void {
  const isCut = (from, to): boolean => from === machine || to === machine;
  const end = world.faults.begin([machine]);
  world.network.cuts.add(isCut);
  return () => {
    world.network.cuts.delete(isCut);
    end();
  };
}

export const scenarios: Record<string, Scenario> = {
  async 'a switch that restarts pauses the apps, and restarts none (long)'(world) {
    await Owner.setUp(world, 3, 2);
    await sleep(4_000);
    const starts = () => world.apps.map((app) => app.starts.length);
    const before = starts();
    for (const durationMs of [25_000, 120_000]) {
      // One port of the switch comes up after the others.
      void inject(world, 'unplug', world.apps[0].holder, durationMs + 6_000);
      await inject(world, 'switch-restart', world.machines[0], durationMs);
      assert(!world.apps.some((app) => world.serves(app)));
      assert(await world.until(() => world.apps.every((app) => world.serves(app)), 40_000));
      await sleep(12_000);
      assert.deepEqual(starts(), before);
    }
    for (const machine of world.machines) {
      const events = await world.must('events --limit 500 --json', machine);
      assert.doesNotMatch(events, /VOLUME_MOVED|SERVICE_FAILING/);
    }
  },

  async 'a cable that is pulled for seconds loses nothing'(world) {
    const { app } = await oneApp(world);
    for (const durationMs of [7_000, 7_000]) {
      await inject(world, 'unplug', app.holder, durationMs);
      await sleep(16_000);
      assert(world.serves(app));
      assert.deepEqual([app.lost.length, (await viewOf(app.holder, app)).loss], [0, null]);
    }
  },

  async 'a successor fetches the last changes of a holder that returns in time'(world) {
    const { app, holder, other } = await oneApp(world);
    const formerPrograms = holder.programs(app.name);
    // After a degraded record, the whole wait follows the takeover.
    await inject(world, 'agent-stall', other, 5_500);
    const plugIn = unplug(world, holder);
    const hasMoved = async () => (await viewOf(other, app)).holder !== holder.name;
    assert(await world.until(hasMoved, 30_000));
    plugIn();
    assert(await world.until(() => app.holder !== holder, 30_000));
    await sleep(5_000);
    assert(formerPrograms.every(({ ending }) => ending !== undefined));
    assert.deepEqual([app.lost.length, (await viewOf(other, app)).loss], [0, null]);
    assert.doesNotMatch(await world.must(`volume snapshots ${app.name}`), /unreplicated/);
  },

  async 'a former holder withdraws a loss if it had no further changes'(world) {
    const { app, holder, other } = await oneApp(world);
    app.intervalMs = Infinity;
    await sleep(8_000);
    await inject(world, 'power-cut', holder, 15_000);
    assert.notEqual((await viewOf(other, app)).loss, null);
    assert(await world.until(async () => (await viewOf(other, app)).loss === null, 30_000, 2_000));
    assert.equal(app.lost.length, 0);
    await world.must(`volume dismiss ${app.name}`);
  },

  async 'a former holder shortens a loss to its last change'(world) {
    const { app, holder, other } = await oneApp(world);
    const outage = inject(world, 'unplug', holder, 25_000);
    await sleep(1_000);
    app.intervalMs = Infinity;
    await outage;
    const stated = (await viewOf(other, app)).loss;
    assert(await world.until(async () => (await viewOf(other, app)).loss.maxMs < stated.maxMs, 40_000, 2_000));
    assert(app.lost.length > 0);
    await world.data.checkStated(app, other, app.lost);
  },

  async 'a loss stays if the former holder wrote after its last snapshot'(world) {
    const { app, holder, other } = await oneApp(world);
    app.intervalMs = Infinity;
    await sleep(8_000);
    const crash = inject(world, 'agent-crash', holder, 50_000);
    app.intervalMs = 500;
    await crash;
    await sleep(15_000);
    assert(app.lost.length > 0);
    assert.match(await world.must(`volume snapshots ${app.name}`), /unreplicated/);
    await world.data.checkStated(app, other, app.lost);
  },

  async 'a hung disk fails over, and one that stalls for half a minute does not'(world) {
    const { app, holder } = await oneApp(world);
    const starts = app.starts.length;
    await inject(world, 'disk-hung', holder, 32_000);
    await sleep(10_000);
    assert.equal(app.starts.length, starts);
    void inject(world, 'disk-hung', holder, 600_000);
    assert(await world.until(() => app.holder !== holder, 75_000));
    assert.match(await world.must('events --json', app.holder), /whose disk has failed/);
    assert.match((await world.robonet('status', app.holder)).out, /disk that holds volumes does not respond/);
  },

  async 'the seven apps of a dead node fail over together (long)'(world) {
    await Owner.setUp(world, 3, 7);
    const [dead] = world.machines;
    for (const app of world.apps)
      if (app.holder !== dead) await world.must(`volume move ${app.name} --to ${dead.name}`);
    await sleep(15_000);
    const cutAt = now();
    void inject(world, 'power-cut', dead, 600_000);
    assert(await world.until(() => world.apps.every((app) => app.holder !== dead), 20_000));
    world.history.note(`all serve after ${now() - cutAt} ms`);
  },
};
