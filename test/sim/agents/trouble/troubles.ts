/** Ways to cause problems in whole agents. */
import assert from 'node:assert/strict';
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { panels as diskPanels } from '#agent/features/maintenance/disks/panels.ts';
import { plugStick, stickPath } from '#test/kit/usb-stick.ts';
import { deployApp } from '../dependent-mesh.ts';
import { inject } from '../faults.ts';
import { GlobalApp } from '../global-app.ts';
import { Inbox } from '../inbox.ts';
import { FACTS_FOLDER } from '../os/facts.ts';
import { inFeature } from '../remote-device.ts';
import { sleep } from '../os/time.ts';
import { Owner } from '../owner.ts';
import { runAway } from '../runaway.ts';
import type { World } from '../world.ts';

/** If the problem's advice begins with work at a machine, this resolves to the function that does that work. */
type Trouble = (world: World) => Promise<(() => unknown) | undefined>;

const FOR_GOOD_MS = 3_600_000;

/** The app runs on `a`, which has the fault. */
const withFault =
  (nodes, kind, victims = ['a']): Trouble =>
  async (world) => {
    await Owner.setUp(world, nodes, 1);
    if (world.apps[0].holder.name !== 'a') await world.must('volume move app1 --to a');
    await sleep(10_000);
    for (const machine of world.machines.filter(({ name }) => victims.includes(name)))
      void inject(world, kind, machine, FOR_GOOD_MS);
    await sleep(100_000);
  };

async function unplugDisk(world, machine) {
  const cut = inject(world, 'power-cut', machine, 1_000);
  machine.drives.unplug('/dev/sda');
  await cut;
  await sleep(100_000);
}

export const TROUBLES: Record<string, Trouble> = {
  'one of two nodes is dead': withFault(2, 'power-cut'),
  'the spare node is dead': withFault(2, 'power-cut', ['b']),
  'one of three nodes is dead': withFault(3, 'power-cut'),
  'two of three nodes are dead': withFault(3, 'power-cut', ['a', 'b']),
  async 'a disk is full'(world) {
    await withFault(1, 'disk-full')(world);
    return () => world.machines[0].disk.setFull(false);
  },
  'a disk hangs': withFault(2, 'disk-hung'),

  async 'the data disk is unplugged'(world) {
    const owner = await Owner.setUp(world, 1, 1);
    await owner.changeDisk(world.machines[0]);
    await sleep(20_000);
    await unplugDisk(world, world.machines[0]);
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
    return () =>
      machine.inAgent(() => {
        rmSync(folder);
        mkdirSync(folder);
      });
  },

  async 'a backup cannot read an app'(world) {
    await Owner.setUp(world, 1, 1);
    const { unreadableApps } = world.machines[0];
    unreadableApps.add('app1');
    await world.robonet('backup run /srv/backup --on a --every 1d --system-disk');
    await sleep(10_000);
    return () => unreadableApps.clear();
  },

  async 'an update fails'(world) {
    const owner = await Owner.setUp(world, 1, 1);
    await owner.deploy(world.apps[0], 'exits');
    await sleep(20_000);
  },

  async 'an update fails after it has fetched data'(world) {
    await Owner.setUp(world, 1, 0);
    const inbox = new Inbox(world);
    await inbox.deploy('good');
    await sleep(5_000);
    await inbox.deploy('hangs');
    await sleep(60_000);
  },

  async 'one of three nodes is dead under five apps'(world) {
    await Owner.setUp(world, 3, 4);
    const [a] = world.machines;
    await deployApp(world, 'camera', 'on: [a]');
    for (const app of world.apps.slice(0, 3)) if (app.holder !== a) await world.must(`volume move ${app.name} --to a`);
    await sleep(10_000);
    void inject(world, 'power-cut', a, FOR_GOOD_MS);
    await sleep(100_000);
  },

  async 'all nodes have lost power'(world) {
    await Owner.setUp(world, 2, 1);
    await inject(world, 'blackout', world.machines[0], 30_000);
    await sleep(100_000);
  },

  async 'a node is drained'(world) {
    await Owner.setUp(world, 3, 1);
    await world.must('node drain c --yes');
  },

  async 'a drain cannot finish'(world) {
    await Owner.setUp(world, 2, 0);
    world.faults.begin(world.machines);
    await world.must('service run web --replicas 2 --yes -- sleep 1000');
    await world.machines[0].api('drain', { node: 'b', isOver: false });
    await sleep(60_000);
  },

  async 'new nodes have no apps'(world) {
    const owner = await Owner.setUp(world, 1, 0);
    for (const name of ['one', 'two']) await world.must(`service run ${name} -- serve`);
    assert((await owner.addNode()) && (await owner.addNode()));
    await sleep(20_000);
  },

  async 'a hold postpones an update'(world) {
    const owner = await Owner.setUp(world, 1, 0);
    const app = new GlobalApp(world);
    await app.deploy();
    const [machine] = world.machines;
    const [program] = machine.programs('sensor');
    machine.locks.take('sensor', 'container main', () => machine.programs('sensor').includes(program));
    app.image = 'localhost/tiny:2';
    await owner.pushImage(app.image, 'second');
    void app.deploy();
    await sleep(30_000);
  },

  async 'a scheduled command fails'(world) {
    await Owner.setUp(world, 1, 0);
    const { manager } = world.machines[0].workloads;
    manager.jobOutcome = { code: 1, output: 'refused', durationMs: 1_000 };
    const at = new Date(Date.now() + 120_000);
    const cron = `${at.getUTCMinutes()} ${at.getUTCHours()} * * *`;
    await deployApp(world, 'shop', `schedules: {dump: {cron: '${cron}', timezone: UTC, service: web, command: dump}}`);
    await sleep(150_000);
    return () => {
      manager.jobOutcome = { code: 0, output: '', durationMs: 1_000 };
    };
  },

  async 'power cuts stop a network change'(world) {
    await Owner.setUp(world, 2, 0);
    const [a, b] = world.machines;
    world.faults.begin(world.machines);
    await a.api('network.change', { nodes: ['b'], change: { kind: 'address', address: 'current' } });
    for (let cuts = 0; cuts < 2; cuts++) {
      assert(await world.until(() => b.network.trial?.state === 'open', 60_000, 100));
      b.powerCut();
      b.powerOn();
      await world.until(() => b.agent !== undefined);
    }
    await sleep(60_000);
  },

  async 'an app keeps crashing'(world) {
    await Owner.setUp(world, 1, 1);
    const [machine] = world.machines;
    world.faults.begin([machine]);
    const timer = setInterval(() => machine.programs('app1').forEach(({ context }) => context.exit(1)), 500);
    await sleep(150_000);
    return () => clearInterval(timer);
  },

  async 'an app fills its disk'(world) {
    await Owner.setUp(world, 1, 1);
    await world.must('volume limit app1 700M');
    await runAway(world, world.apps[0]);
    await sleep(30_000);
  },

  async 'a member asks for an approval'(world) {
    await Owner.setUp(world, 2, 0);
    await inFeature(world.machines[1], 'ui', ({ api }) =>
      api.call('status.accept', { code: 'ALERT_RECEIVER_MISSING' }),
    );
    await sleep(10_000);
  },

  async 'a removed node has left a name and a workflow'(world) {
    const owner = await Owner.setUp(world, 2, 0);
    const [a, b] = world.machines;
    await world.must('name add printer --port 631 --on b --yes');
    const definition = { name: 'tidy', triggers: [{ cron: '0 3 * * *' }], steps: { one: { run: 'true' } } };
    await b.apiWithoutKey('workflows.apply', { definition });
    await sleep(5_000);
    owner.discard(b);
    await sleep(60_000);
    await world.must('node bar b --reason stolen --yes', a);
    await sleep(40_000);
  },

  async 'a node dies during a network change'(world) {
    await Owner.setUp(world, 3, 0);
    const [a, , c] = world.machines;
    world.faults.begin(world.machines);
    void world.robonet('node network address current --on c --yes', a);
    assert(await world.until(() => c.network.trial?.state === 'open', 60_000, 100));
    c.powerCut();
    await sleep(60_000);
  },

  async 'a state file is damaged'(world) {
    await Owner.setUp(world, 1, 1);
    const [machine] = world.machines;
    const cut = inject(world, 'power-cut', machine, 1_000);
    writeFileSync(join(machine.root, '/var/lib/robonet/features/status/names.json'), 'damaged');
    await cut;
    await sleep(60_000);
  },

  async 'a restore has left something out'(world) {
    await Owner.setUp(world, 1, 0);
    const result = { from: '/srv/backup', isSuccessor: false, isFinished: true, missing: ['service wiki'], more: 0 };
    await world.machines[0].api('backups.record-restore', result);
    await sleep(10_000);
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
    return () => plugStick(join(world.machines[0].root, FACTS_FOLDER), 'mine', 0);
  },

  async 'a clock is wrong'(world) {
    await Owner.setUp(world, 3, 0);
    world.machines[2].wallOffsetMs += 40 * 86_400_000;
    await sleep(350_000);
    return () => {
      world.machines[2].wallOffsetMs -= 40 * 86_400_000;
    };
  },
};
