/** Many remote devices, each behind its own router and a slow link. */
import assert from 'node:assert/strict';
import { DAY, MINUTE } from '#core/time/time.ts';
import { GlobalApp } from '../global-app.ts';
import { now, sleep } from '../os/time.ts';
import { Owner } from '../owner.ts';
import type { Scenario, World } from '../world.ts';
import { forEachLimited } from '#agent/platform/control/concurrency.ts';

async function joinDevices(world: World, count: number) {
  const { sites } = world.network;
  const [home] = world.machines;
  const { host, port } = sites.forward(home);
  const devices = await Promise.all(Array.from({ length: count }, () => world.addMachine()));
  const links = devices.map((device) => sites.add([device]));
  await forEachLimited(devices, 16, async (device) => {
    const token = (await world.must('invite --remote', home)).trim().split('\n').at(-1);
    await device.api('join', { mode: 'token', token, peers: [`${host}:${port}`] });
  });
  return { devices, links };
}

/** Its last note has the figures. The traffic is measured for `idleMs`, from as long after the update. */
const stagedUpdate =
  (count: number, idleMs: number): Scenario =>
  async (world) => {
    const owner = await Owner.setUp(world, 1, 0);
    const app = new GlobalApp(world);
    app.writeMs = Infinity;
    const stageSize = Math.ceil(count / 2);
    app.updateConfig = `parallelism: ${stageSize}`;
    assert.equal((await app.deploy()).code, 0);
    const { devices, links } = await joinDevices(world, count);
    const running = (release: string) => devices.filter((device) => app.variablesOn(device)?.RELEASE === release);
    assert(await world.until(() => running('1').length === count, 5 * MINUTE), app.releases());

    app.image = 'localhost/sensor:2';
    await owner.pushImage(app.image, 'second');
    const startedAt = now();
    assert.equal((await app.deploy('good', '--canary', 'b', '--detach')).code, 0);
    assert(await world.until(() => running('2').length > 0), app.releases());
    await sleep(5_000);
    assert.equal(running('1').length, count - 1, 'the canary is alone in its stage');
    assert(await world.until(() => running('2').length === count, 5 * MINUTE), app.releases());
    const isDone = async () =>
      (await world.machines[0].api('services.deployment', { name: 'sensor' })).phase === 'done';
    assert(await world.until(isDone, MINUTE, 2_000));
    const virtualMs = now() - startedAt;

    await sleep(idleMs);
    const bytes = () => links.reduce((sum, link) => sum + link.bytes, 0) / count;
    const before = bytes();
    await sleep(idleMs);
    const idleBytesPerDay = Math.round(((bytes() - before) * DAY) / idleMs);
    world.history.note(`figures ${JSON.stringify({ completed: running('2').length, virtualMs, idleBytesPerDay })}`);
    // Any poll of a device every few seconds exceeds this.
    assert(idleBytesPerDay < 15e6, `${idleBytesPerDay} bytes a day`);
  };

export const scenarios: Record<string, Scenario> = {
  '2 devices complete a staged update, and then fall quiet': stagedUpdate(2, MINUTE),
  '10 devices complete a staged update (long)': stagedUpdate(10, MINUTE),
  '100 devices complete a staged update (long)': stagedUpdate(100, MINUTE),

  async 'a device stays quiet beside a household of twenty apps (long)'(world) {
    await Owner.setUp(world, 3, 20);
    const { links } = await joinDevices(world, 1);
    await sleep(15_000);
    const app = Object.assign(new GlobalApp(world), { settings: 'on: [d]', writeMs: Infinity });
    assert.equal((await app.deploy()).code, 0);
    await sleep(75_000);
    links[0].bytes = 0;
    await sleep(5 * MINUTE);
    const bytesPerDay = (links[0].bytes * DAY) / (5 * MINUTE);
    await world.must('app restart sensor --on d');
    world.history.note(`${bytesPerDay} bytes a day`);
    assert(bytesPerDay < 15e6);
  },
};
