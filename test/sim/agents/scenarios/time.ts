/** A mesh without a time server. */
import assert from 'node:assert/strict';
import { panels } from '#agent/features/maintenance/time/panels.ts';
import { DAY } from '#core/time/time.ts';
import { interrupted, onEachSize } from '../interruption.ts';
import { sleep, trueWall } from '../os/time.ts';
import { Owner } from '../owner.ts';
import { press } from '../page.ts';
import type { Scenario } from '../world.ts';

const isAt = (offsetMs) => (machine) => Math.abs(machine.wallOffsetMs - offsetMs) < 15_000;

async function setUp(world, nodes) {
  await Owner.setUp(world, nodes, 0);
  world.faults.begin(world.members, 'clock-jump');
  for (const machine of world.machines) machine.time.hasServer = false;
  await world.must('node time');
  await sleep(35_000);
  return world.machines;
}

function bootAt(machine, offsetMs) {
  machine.powerCut();
  machine.wallOffsetMs = offsetMs;
  machine.powerOn();
}

async function follows(world, nodes) {
  const [a, ...others] = await setUp(world, nodes);
  bootAt(a, -3 * DAY);
  assert(await world.until(() => isAt(0)(a)), 'it stays behind');
  await sleep(5_000);
  bootAt(a, 30 * DAY);
  await sleep(90_000);
  assert(others.every(isAt(0)), 'one node has moved the others');
  assert.match((await world.robonet('status')).out, /robonet node time set/);
}

async function isSet(world, nodes, offsetMs) {
  const machines = await setUp(world, nodes);
  const button = async (api) => (await panels[0].load({ api, timeZone: 'UTC' }))[0].actions[0];
  await press(world, button, { time: String(trueWall() + offsetMs) });
  await sleep(65_000);
  assert(machines.every(isAt(offsetMs)), machines.map(({ wallOffsetMs }) => wallOffsetMs).join());
  return machines;
}

export const scenarios: Record<string, Scenario> = {
  'a node that was off follows its only peer, and a wrong one moves nobody': (world) => follows(world, 2),
  'a node that was off follows the majority, and a wrong one moves nobody': (world) => follows(world, 3),
  async 'a wrong node moves nobody while three start one after another'(world) {
    const [a, b, c] = await setUp(world, 3);
    c.powerCut();
    bootAt(a, 30 * DAY);
    bootAt(b, 0);
    await sleep(90_000);
    c.powerOn();
    await sleep(65_000);
    assert([b, c].every(isAt(0)), 'one node has moved the others');
  },
  ...onEachSize('time.set', async (world, nodes) => {
    const machines = await setUp(world, nodes);
    const { operation } = await interrupted(world, `node time set ${new Date(trueWall() + DAY).toISOString()} --yes`);
    assert.equal(operation.state, 'done', JSON.stringify(operation.error));
    assert(await world.until(() => machines.every(isAt(DAY))));
  }),
  'an admin advances the time of two nodes': (world) => isSet(world, 2, 3 * DAY),
  async 'an admin sets three nodes back, and a node that missed it follows'(world) {
    const [, , c] = await isSet(world, 3, -1 * DAY);
    bootAt(c, 0);
    assert(await world.until(() => isAt(-1 * DAY)(c)));
  },
  async 'a lone node takes a typed time, unless it is a container'(world) {
    const [a] = await setUp(world, 1);
    await world.must(`node time set ${new Date(trueWall() + DAY).toISOString()} --yes`);
    assert(isAt(DAY)(a));
    a.time.isContainer = true;
    assert.match((await world.robonet('node time set --yes')).err, /gets its time from its host/);
  },
};
