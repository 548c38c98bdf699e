/** Moves to another disk, and disks that go missing. The checks of data notice any lost write. */
import assert from 'node:assert/strict';
import { disks as feature } from '#agent/features/maintenance/disks/feature.ts';
import { diskMove } from '#agent/features/maintenance/disks/move-steps.ts';
import { objects } from '#agent/features/storage/objects/feature.ts';
import { Control } from '#agent/platform/operations/control.ts';
import { solve } from '../first-remedy.ts';
import { inject } from '../faults.ts';
import { interrupted, onEachSize } from '../interruption.ts';
import { sleep } from '../os/time.ts';
import { BACKUP, Owner } from '../owner.ts';
import { checkRecovery } from '../recovery-check.ts';
import type { Scenario } from '../world.ts';

const MOVE_CALLS = /^(?:disks\.(?:claim|copy|completeClaim|remove)|volumeDisk\.(?:copyPool|unmount|endCopyPool))$/;

async function problem(world, code) {
  const find = async () => (await world.terminal()?.api('status.checked'))?.problems.find((each) => each.code === code);
  assert(await world.until(find, 60_000, 2_000), `status lacks ${code}`);
  return find();
}

async function follow(world, code, index = 0) {
  const { remedies } = await problem(world, code);
  await world.must(`${remedies[index].command.replace('robonet ', '')} --yes`);
}

/** All volumes are on the disk in use, and nowhere else. */
async function assertSettled(world, machine) {
  const list = () => machine.api('disks.list');
  assert(await world.until(async () => (await list())?.move === null, 120_000, 1_000), 'the move has not ended');
  const { path } = await list();
  const trees = [...machine.disk.medium.trees.keys()];
  assert(trees.length > 0);
  for (const tree of trees) assert(tree.startsWith(path ?? '/var/lib'), tree);
  assert(await world.until(() => world.serves(world.apps[0])));
  return path;
}

async function whileOff(world, machine, change) {
  const cut = inject(world, 'power-cut', machine, 1_000);
  change();
  await cut;
}

export const scenarios: Record<string, Scenario> = {
  async 'a disk for backups is mounted after each boot, and no disk in use is erased for it'(world) {
    const owner = await Owner.setUp(world, 1, 1);
    const [machine] = world.members;
    await owner.changeDisk(machine);
    await assertSettled(world, machine);
    machine.drives.plugIn();
    const disks = async () => (await machine.api('disks.list'))?.disks ?? [];
    const formats = [];
    machine.callFaults.add((name) => {
      if (name === 'disks.format') formats.push(name);
    });
    for (const { device: disk, id: erase } of await disks()) {
      await machine.api('approvals.request', { name: 'disks.mount', input: { disk, erase }, nodes: [machine.name] });
      await sleep(10_000);
    }
    assert.equal(formats.length, 1);
    await whileOff(world, machine, () => delete machine.drives.contents.get('/dev/sdb').mountPoint);
    assert(await world.until(async () => (await disks())[1]?.contents[0].mountedAt != null, 60_000, 2_000));
    const drive = machine.drives.contents.get('/dev/sdb');
    const { mountPoint } = drive;
    await whileOff(world, machine, () => {
      drive.mountPoint = '/media/pi/robonet';
    });
    assert(await world.until(() => drive.mountPoint === mountPoint, 60_000, 2_000), 'also beside a desktop');
  },

  async 'a move survives a power cut after each of its steps'(world) {
    const owner = await Owner.setUp(world, 1, 1);
    const [machine] = world.members;
    // Each boot gets one step further than the last.
    let allowed = 1;
    let steps = 0;
    machine.callFaults.add((name, effect) => {
      if (name === 'disks.completeClaim' && steps > 0) allowed = 0;
      if (!MOVE_CALLS.test(name)) return undefined;
      steps += 1;
      if (steps < allowed) return undefined;
      allowed += 1;
      steps = 0;
      effect();
      void world.main.run(() => sleep(0).then(() => inject(world, 'power-cut', machine, 0)));
      return new Promise(() => undefined);
    });
    await owner.changeDisk(machine);
    assert(await world.until(async () => (await machine.api('disks.list'))?.move === null, 900_000, 2_000));
    machine.callFaults.clear();
    assert.match(await assertSettled(world, machine), /^\/mnt\//);
    await checkRecovery(world, owner);
  },

  async 'a move that fails leaves the data in place, and can be cancelled or resumed'(world) {
    await Owner.setUp(world, 1, 1);
    const [machine] = world.members;
    const failMove = async () => {
      machine.callFaults.add((name) => (name === 'volumeDisk.unmount' ? Promise.reject(new Error('busy')) : undefined));
      const { err } = await world.robonet(`store disk ${machine.drives.plugIn()} --erase --yes`);
      assert.match(err, /is using the volumes/);
      machine.callFaults.clear();
      await sleep(8_000);
    };
    await failMove();
    await follow(world, 'DATA_DISK_MOVING', 1);
    assert.equal(await assertSettled(world, machine), null);
    await failMove();
    await solve(world, 'DATA_DISK_MOVING');
    assert.notEqual(await assertSettled(world, machine), null);
    await world.must('store disk --system');
    assert.equal(await assertSettled(world, machine), null);
  },

  ...onEachSize(diskMove.name, async (world, nodes) => {
    await Owner.setUp(world, nodes, 1);
    const machine = world.apps[0].holder;
    await interrupted(world, `store disk ${machine.drives.plugIn()} --erase --on ${machine.name} --yes`);
    assert.notEqual(await assertSettled(world, machine), null);
  }),

  async 'a move is an operation, which needs no client, and which can be cancelled there'(world) {
    const owner = await Owner.setUp(world, 2, 1);
    const machine = world.apps[0].holder;
    const line = () => `store disk ${machine.drives.plugIn()} --erase --on ${machine.name} --yes`;
    const { operation, cuts } = await interrupted(world, line());
    assert.deepEqual([operation.state, cuts.length], ['done', 2]);
    const path = await assertSettled(world, machine);

    machine.callFaults.add((name) => (name === 'disks.copy' ? Promise.reject(new Error('bad cable')) : undefined));
    assert.match((await world.robonet(line())).err, /has stopped: bad cable/);
    machine.callFaults.clear();
    const { id } = (await machine.api('operations.list')).find(({ state }) => state === 'stopped');
    await world.must(`operations cancel ${id} --yes`);
    assert.equal(await assertSettled(world, machine), path);
    await checkRecovery(world, owner);
  },

  async 'a move that was stored without an operation finishes, and one that had stopped waits for the owner'(world) {
    await Owner.setUp(world, 1, 1);
    const [machine] = world.members;
    for (const failure of [undefined, 'it broke']) {
      const { start } = Control.prototype;
      const { path: before } = await machine.api('disks.list');
      const { promise: isStored, resolve } = Promise.withResolvers();
      Control.prototype.start = () => new Promise(() => resolve());
      const command = world.robonet(`store disk ${machine.drives.plugIn()} --erase --yes`);
      await isStored;
      await machine.inAgent(({ host }) => {
        const { dataDisk } = host.platformFor(feature);
        dataDisk.saveMove({ ...dataDisk.move, failure });
      });
      await whileOff(world, machine, () => Object.assign(Control.prototype, { start }));
      await command;
      if (failure !== undefined) {
        await sleep(20_000);
        assert.match((await problem(world, 'DATA_DISK_MOVING')).text, /it broke/);
        await follow(world, 'DATA_DISK_MOVING');
      }
      assert.notEqual(await assertSettled(world, machine), before);
    }
  },

  async "a single node's app returns with its image after its disk has died"(world) {
    const owner = await Owner.setUp(world, 1, 1);
    const [machine] = world.members;
    const [app] = world.apps;
    await owner.changeDisk(machine);
    await assertSettled(world, machine);
    await machine.inAgent(({ host }) =>
      host.platformFor(objects).api.call('objects.put', { name: 'file' }, { body: [Buffer.from('photo')] }),
    );
    await owner.backUp();
    world.faults.hasDestroyed = true;
    await whileOff(world, machine, () => {
      machine.drives.unplug('/dev/sda');
      machine.workloads.manager.images.clear();
    });
    await problem(world, 'DATA_DISK_MISSING');
    assert.equal((await world.robonet('status')).out.match(/--replace/g).length, 1);
    assert.match(await world.must('store disk --system --replace --on a --dry-run'), /volumes of app1/);
    await follow(world, 'DATA_DISK_MISSING');
    await solve(world, 'OBJECT_INDEX');
    await sleep(30_000);
    await solve(world, 'RESTORE_NEEDED');
    assert.equal((await machine.api('objects.list')).objects[0].name, 'file');
    assert(await owner.rewind(app, `backup restore --from ${BACKUP} ${app.name} --yes`));
    assert(await world.until(() => world.serves(app)));
    machine.drives.plugIn('/dev/sda');
    assert.match(await world.must('store disk /dev/sda --erase --dry-run'), /volumes of app1/);
  },

  async 'only the confirmed contents are erased'(world) {
    await Owner.setUp(world, 1, 0);
    const { drives } = world.members[0];
    const photos = { type: 'ntfs', uuid: 'AAAAAAAA', label: 'Photos' };
    drives.contents.set(drives.plugIn(), photos);
    assert.match((await world.robonet('store disk /dev/sda --erase --dry-run')).out, /erase everything.*ntfs "Photos"/);
    for (const flags of ['--yes', '--erase --yes', '--erase --confirm other'])
      assert.notEqual((await world.robonet(`store disk /dev/sda ${flags}`)).code, 0);
    drives.folderBytes = 2 ** 40;
    assert.match((await world.robonet('store disk /dev/sda --erase --confirm AAAAAAAA')).err, /has room for/);
    drives.folderBytes = 1;
    assert.equal(drives.contents.get('/dev/sda'), photos);
    // The list that the command sees is still that of the first disk.
    drives.contents.set('/dev/sda', { ...photos, uuid: 'BBBBBBBB' });
    assert.match((await world.robonet('store disk /dev/sda --erase --confirm AAAAAAAA')).err, /not what was confirmed/);
    await world.must('store disk /dev/sda --erase --confirm BBBBBBBB');
    assert.match((await world.robonet('store disk /dev/sda --erase --confirm 00000001')).err, /holds the data/);
  },

  async 'status leads from the card to a disk and past its loss, and its return changes nothing'(world) {
    const owner = await Owner.setUp(world, 3, 1);
    const [app] = world.apps;
    const machine = app.holder;
    const first = machine.drives.plugIn();
    await solve(world, 'DISK_UNUSED');
    await assertSettled(world, machine);
    for (const standby of world.members.filter((each) => each !== machine)) await owner.changeDisk(standby);
    await sleep(5_000);

    const end = world.faults.begin([machine]);
    world.faults.hasDestroyed = true;
    await whileOff(world, machine, () => {
      machine.drives.unplug(first);
      machine.drives.plugIn();
    });
    assert.match((await problem(world, 'DATA_DISK_MISSING')).text, /Drive a \(1 TiB\) is missing/);
    assert(await world.until(() => app.holder !== machine && world.serves(app), 90_000));
    await follow(world, 'DATA_DISK_MISSING');
    end();
    const { path } = await machine.api('disks.list');
    await whileOff(world, machine, () => machine.drives.plugIn(first));
    await sleep(15_000);
    await world.must(`volume move ${app.name} --to ${machine.name}`);
    assert.equal((await machine.api('disks.list')).path, path);
    await checkRecovery(world, owner);
  },
};
