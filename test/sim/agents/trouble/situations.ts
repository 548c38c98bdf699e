/** Problems of whole agents. Each notes what the start page asked its node, so that a browser outside the simulator can show it. */
import assert from 'node:assert/strict';
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { features } from '#agent/features.ts';
import { Pages } from '#agent/features/interfaces/ui/pages.ts';
import { START_PANEL } from '#agent/features/interfaces/ui/panels/protocol.ts';
import { panels as diskPanels } from '#agent/features/maintenance/disks/panels.ts';
import { plugStick, stickPath } from '#test/kit/usb-stick.ts';
import { inject } from '../faults.ts';
import { FACTS_FOLDER } from '../os/facts.ts';
import { sleep } from '../os/time.ts';
import { Owner } from '../owner.ts';
import { runAway } from '../runaway.ts';
import type { Scenario } from '../world.ts';
import { adminSession, keyOf, RECORDING } from './recording.ts';

const FOR_GOOD_MS = 3_600_000;

async function record(world, machine = world.terminal()) {
  const { out } = await world.robonet('status', machine);
  const responses = {};
  const session = adminSession(async (method, input) => {
    responses[keyOf(method, input)] = await machine.api(method, input);
    return responses[keyOf(method, input)];
  });
  const pages = await Pages.load(session, features);
  await pages.render({ panel: START_PANEL }, new AbortController().signal);
  const { alerts } = await machine.api('alerts.list');
  world.history.note(RECORDING + JSON.stringify({ responses, terminal: out, alerts }));
}

/** The app runs on `a`, which has the fault. */
const withFault =
  (nodes, kind, victims = ['a']): Scenario =>
  async (world) => {
    await Owner.setUp(world, nodes, 1);
    if (world.apps[0].holder.name !== 'a') await world.must('volume move app1 --to a');
    await sleep(10_000);
    for (const machine of world.machines.filter(({ name }) => victims.includes(name)))
      void inject(world, kind, machine, FOR_GOOD_MS);
    await sleep(100_000);
    await record(world);
  };

async function unplugDisk(world, machine) {
  const cut = inject(world, 'power-cut', machine, 1_000);
  machine.drives.unplug('/dev/sda');
  await cut;
  await sleep(100_000);
}

export const scenarios: Record<string, Scenario> = {
  'one of two nodes is dead': withFault(2, 'power-cut'),
  'the spare node is dead': withFault(2, 'power-cut', ['b']),
  'one of three nodes is dead': withFault(3, 'power-cut'),
  'two of three nodes are dead': withFault(3, 'power-cut', ['a', 'b']),
  'a disk is full': withFault(1, 'disk-full'),
  'a disk hangs': withFault(2, 'disk-hung'),

  async 'the data disk is unplugged'(world) {
    const owner = await Owner.setUp(world, 1, 1);
    await owner.changeDisk(world.machines[0]);
    await sleep(20_000);
    await unplugDisk(world, world.machines[0]);
    await record(world);
  },

  async 'a backup fails'(world) {
    await Owner.setUp(world, 1, 1);
    const [machine] = world.machines;
    machine.drives.plugIn();
    const disk = async () => (await machine.api('disks.list')).disks[0];
    const input = { disk: '/dev/sda', erase: (await disk()).id };
    await machine.api('approvals.request', { name: 'disks.mount', input, nodes: ['a'] });
    await sleep(10_000);
    const folder = `${(await disk()).contents[0].mountedAt}/backup`;
    const run = `backup run ${folder} --on a`;
    await world.must(`${run} --every 1d --system-disk`);
    await sleep(20_000);
    const [, { rows }] = await diskPanels[0].load({ api: { call: (method, input) => machine.api(method, input) } });
    assert.deepEqual([rows[0].cells.at(-1), rows[0].actions], ['backups', []]);
    await machine.inAgent(() => {
      rmSync(folder, { recursive: true });
      writeFileSync(folder, '');
    });
    await world.robonet(run);
    await sleep(45_000);
    await record(world);
  },

  async 'an update fails'(world) {
    const owner = await Owner.setUp(world, 1, 1);
    await owner.deploy(world.apps[0], 'exits');
    await sleep(20_000);
    await record(world);
  },

  async 'an app keeps crashing'(world) {
    await Owner.setUp(world, 1, 1);
    const [machine] = world.machines;
    world.faults.begin([machine]);
    setInterval(() => machine.programs('app1').forEach(({ context }) => context.exit(1)), 500);
    await sleep(150_000);
    await record(world);
  },

  async 'an app fills its disk'(world) {
    await Owner.setUp(world, 1, 1);
    await world.must('volume limit app1 700M');
    await runAway(world, world.apps[0]);
    await sleep(30_000);
    await record(world);
  },

  async 'a stick is unplugged'(world) {
    const owner = await Owner.setUp(world, 1, 0);
    const unplug = plugStick(join(world.machines[0].root, FACTS_FOLDER), 'mine', 0);
    const app = world.addApp();
    const compose = app.nextCompose('good').replace('    depends_on', `    devices: ['${stickPath('mine')}']\n$&`);
    app.nextCompose = () => compose;
    await sleep(4_000);
    await owner.deploy(app);
    unplug();
    await sleep(60_000);
    await record(world);
  },

  async 'a clock is wrong'(world) {
    await Owner.setUp(world, 3, 0);
    world.machines[2].wallOffsetMs += 40 * 86_400_000;
    await sleep(350_000);
    await record(world);
  },
};
