/** Standbys that log changes, and the write budget of cards. */
import assert from 'node:assert/strict';
import { HEAD_FILE } from '../app.ts';
import { inject } from '../faults.ts';
import { sleep } from '../os/time.ts';
import { Owner } from '../owner.ts';
import type { Scenario } from '../world.ts';

const viewOf = async (world) => (await world.terminal().api('volumes.list', {}))[0];

/** An app whose last writes are only in the logs of its standbys. */
async function withLoggedWrites(world) {
  await Owner.setUp(world, 3, 1);
  const [app] = world.apps;
  const standbys = world.machines.filter((machine) => machine !== app.holder);
  assert(await world.until(() => standbys.every(({ disk }) => disk.logs.size > 0)));
  await sleep(4_000);
  app.intervalMs = Infinity;
  await sleep(3_000);
  for (const { disk } of standbys)
    assert(disk.stored(app.name).every(({ volumes }) => volumes.get('files')?.get(HEAD_FILE) !== String(app.head.id)));
  return { app, standbys };
}

async function failOver(world, app) {
  const { holder } = app;
  void inject(world, 'power-cut', holder, 600_000);
  assert(await world.until(() => app.holder !== holder, 30_000));
}

export const scenarios: Record<string, Scenario> = {
  async 'logged changes survive a power cut of the standbys'(world) {
    const { app, standbys } = await withLoggedWrites(world);
    for (const machine of world.machines)
      void inject(world, 'power-cut', machine, machine === app.holder ? 600_000 : 1_000);
    const move = `volume move ${app.name} --to ${standbys[0].name} --accept-loss --yes`;
    assert(await world.until(async () => (await world.robonet(move)).code === 0, 90_000, 10_000));
    assert(await world.until(() => app.holder === standbys[0]));
    assert.deepEqual(app.lost, []);
  },

  async 'a standby with damaged logged changes leaves the takeover to the other'(world) {
    const { app, standbys } = await withLoggedWrites(world);
    const [damaged, intact] = standbys;
    for (const log of damaged.disk.logs.values()) log[log.length - 5] ^= 1;
    const failedOver = failOver(world, app);
    await sleep(8_500);
    const [{ copies }] = await damaged.api('volumes.list', {});
    assert.equal(copies.find(({ node }) => node === damaged.name).ageMs, null);
    await failedOver;
    assert(app.holder === intact);
    assert.deepEqual(app.lost, []);
  },

  async 'on a card a busy app has a longer window, unless it demands its own'(world) {
    world.hasCard = () => true;
    const owner = await Owner.setUp(world, 3, 1);
    const [app] = world.apps;
    const oldestCopyMs = async (seconds) => {
      const ages = [];
      for (let second = 0; second < seconds; second += 1, await sleep(1_000))
        ages.push(...(await viewOf(world)).copies.map(({ ageMs }) => ageMs));
      return Math.max(...ages);
    };
    const ageMs = await oldestCopyMs(40);
    const { windowMs } = await viewOf(world);
    assert(windowMs > 2_000 && ageMs > windowMs / 2 && ageMs < windowMs + 1_000, `${ageMs} of ${windowMs} ms`);
    assert.match(await world.must('volume list'), new RegExp(`  ${windowMs / 1_000} s  .* ready`));

    app.extras = 'x-robonet: {window: 2s}';
    await owner.deploy(app);
    await sleep(4_000);
    assert((await oldestCopyMs(16)) < 5_000);
    assert.equal((await viewOf(world)).windowMs, 2_000);
  },

  async 'on a card the end of a burst does not wait for the window'(world) {
    world.hasCard = () => true;
    const owner = await Owner.setUp(world, 3, 0);
    const app = Object.assign(world.addApp(), { intervalMs: 600_000 });
    await owner.deploy(app);
    await sleep(40_000);
    app.intervalMs = 500;
    await sleep(11_000);
    app.intervalMs = Infinity;
    await sleep(6_000);
    await failOver(world, app);
    assert.equal(app.lost.length, 0);
  },

  async 'a standby on a card does not lengthen the window of the others'(world) {
    await Owner.setUp(world, 3, 1);
    const [app] = world.apps;
    const card = world.machines.find((machine) => machine !== app.holder);
    await world.must(`config set volumes.disk card --node ${card.name} --yes`);
    const ageOn = async (isCard) =>
      (await viewOf(world)).copies.find(({ node }) => (node === card.name) === isCard).ageMs;
    assert(await world.until(async () => (await ageOn(true)) > 10_000, 60_000, 2_000));
    assert((await ageOn(false)) < 5_000);
    await failOver(world, app);
    assert(app.holder !== card);
  },
};
