/** Long histories of apps that sync their writes. With `--verbose`, each ends with a line of figures. */
import assert from 'node:assert/strict';
import { inject } from '../faults.ts';
import { sleep } from '../os/time.ts';
import { Owner } from '../owner.ts';
import { pick } from '../plan.ts';
import type { Scenario } from '../world.ts';

const FAULTS = 25;
const FAULT_KINDS = [
  'power-cut',
  'unplug',
  'link-cut',
  'sends-nothing',
  'receives-nothing',
  'agent-stall',
  'agent-crash',
];
const POWER_CUTS = 20;
/** As SQLite makes with a rollback journal. */
const SYNCS_PER_SAVE = 3;
const DAY_MS = 86_400_000;

/** Faults come in overlapping groups, during updates and moves. The pause lets the standbys become complete again. */
async function playFaults(world, hasCard: boolean): Promise<void> {
  world.hasCard = () => hasCard;
  const rng = world.rng.fork('history');
  const owner = await Owner.setUp(world, pick(rng, [3, 3, 4]), 2);
  const [steady, bursty] = world.apps;
  Object.assign(steady, { intervalMs: hasCard ? 20_000 : 1_000, syncIntervalMs: 0 });
  const chores = [
    async () => undefined,
    (app) => owner.deploy(app),
    (app) => world.robonet(`volume move ${app.name} --to ${pick(rng, world.members).name} --yes`),
  ];
  for (let begun = 0; begun < FAULTS; await sleep(15_000 + rng.next() * 70_000)) {
    Object.assign(bursty, { intervalMs: pick(rng, [0, 2_000, 10_000]), syncIntervalMs: pick(rng, [0, 5_000]) });
    const app = pick(rng, world.apps);
    await sleep(rng.next() * 8_000);
    const underWay = [pick(rng, chores)(app)];
    for (let left = Math.min(pick(rng, [1, 1, 2, 3]), FAULTS - begun); left > 0; left -= 1, begun += 1) {
      await sleep(rng.next() * 12_000);
      const machine = rng.next() < 0.6 ? app.holder : pick(rng, world.members);
      underWay.push(inject(world, pick(rng, FAULT_KINDS), machine, 2_000 + rng.next() * 40_000, rng));
    }
    await Promise.all(underWay);
    for (const each of world.apps) {
      assert(await world.until(() => world.serves(each)), `${each.name} does not serve after the faults`);
      // The record keeps only the last ten losses.
      await world.data.checkStated(each, each.holder, each.lost.splice(0));
    }
  }
  const synced = world.apps.flatMap(({ writes }) => writes.filter(({ durability }) => durability === 'synced'));
  assert(synced.length > 100);
  world.history.note(`figures: ${FAULTS} faults, ${synced.length} synced writes`);
}

async function playPowerCuts(world, hasCard: boolean, saveEveryMs: number): Promise<void> {
  world.hasCard = () => hasCard;
  const rng = world.rng.fork('power cuts');
  await Owner.setUp(world, 3, 1);
  const [app] = world.apps;
  Object.assign(app, { intervalMs: saveEveryMs / SYNCS_PER_SAVE, syncIntervalMs: 0 });
  let failovers = 0;
  for (let cut = 0; cut < POWER_CUTS; cut += 1) {
    await sleep(30_000 + rng.next() * 60_000);
    const { holder } = app;
    await inject(world, 'power-cut', holder, 20_000);
    if (app.holder !== holder) failovers += 1;
    assert(await world.until(() => world.serves(app)));
  }
  world.history.note(`figures: ${failovers} of ${POWER_CUTS} power cuts ended in a failover`);
  assert(failovers >= 0.95 * POWER_CUTS);
}

export const scenarios: Record<string, Scenario> = {
  'faults on SSDs lose no synced write (long)': (world) => playFaults(world, false),
  'faults on cards lose no synced write (long)': (world) => playFaults(world, true),
  'power cuts on SSDs end in a failover, with a save every 5 s (long)': (world) => playPowerCuts(world, false, 5_000),
  'power cuts on cards end in a failover, with 500 saves a day (long)': (world) =>
    playPowerCuts(world, true, DAY_MS / 500),
};
