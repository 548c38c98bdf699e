/** `status` names the cause first, and offers only what can work. */
import assert from 'node:assert/strict';
import { addDeviceBehind, deployApp, noticesOn, statusOn } from '../dependent-mesh.ts';
import { sleep } from '../os/time.ts';
import { BACKUP, Owner } from '../owner.ts';
import type { Scenario } from '../world.ts';

const labelsOf = (notices) => notices.flatMap(({ actions = [] }) => actions.map(({ label }) => label));
const problemOf = async (machine, code) => (await statusOn(machine)).problems.find((each) => each.code === code);

/** The device c runs the app meter, and connects through b. */
async function setUpRelay(world) {
  await Owner.setUp(world, 2, 0);
  const [a, b] = world.machines;
  const { device, site } = await addDeviceBehind(world, b);
  world.faults.begin(world.machines);
  return { a, b, device, site };
}

export const scenarios: Record<string, Scenario> = {
  async 'a device whose relay is off is listed under it, with one alert, also after a restart'(world) {
    const { a, b, site } = await setUpRelay(world);
    await deployApp(world, 'meter', 'on: [c]');
    await world.must(`backup run ${BACKUP} --system-disk --every 24h --on a`);
    b.powerCut();
    await sleep(240_000);
    const alerts = (await a.api('alerts.list')).alerts.filter(({ rule }) => rule === 'node-down');
    assert.deepEqual(
      alerts.flatMap(({ nodes }) => nodes),
      ['b'],
    );
    assert.match(alerts[0].summary, /c cannot be reached, because it connects through b/);

    a.powerCut();
    a.powerOn();
    await sleep(90_000);
    const { out } = await world.robonet('status', a);
    assert.match(out, /b is offline.*\s+As a result, c cannot be reached through it, and meter is out of reach/);
    assert.doesNotMatch(out, /is down|1 down|forget c|backup restore/);
    const notices = await noticesOn(a);
    assert.equal(notices.filter(({ text }) => /\b[bc]\b/.test(text)).length, 1);
    assert(!labelsOf(notices).includes('Restore the backup'));

    // With its relay back, the device is missing for a reason of its own.
    site.isUp = false;
    b.powerOn();
    await sleep(60_000);
    const own = (await world.robonet('status', a)).out;
    assert.match(own, /c is offline.*\s+As a result, meter is out of reach/);
    assert(!labelsOf(await noticesOn(a)).includes('Restore the backup'));
  },

  async 'a restore and status say that the node with the backup is offline'(world) {
    await Owner.setUp(world, 3, 0);
    const [a, b] = world.machines;
    await deployApp(world, 'wiki');
    await world.must('backup run /srv/backup --system-disk --every 24h --on b');
    world.faults.begin(world.machines);
    b.powerCut();
    await sleep(45_000);
    const { code, err } = await world.robonet('backup restore wiki --dry-run', a);
    assert.match(err, /the backup in \/srv\/backup is on b, which is offline/);
    assert.equal(code, 69);
    assert.match((await world.robonet('status', a)).out, /The backup on b is out of reach/);
  },

  async 'status says that a pinned app may still run on a node that is silent'(world) {
    await Owner.setUp(world, 2, 0);
    const [a, b] = world.machines;
    await deployApp(world, 'wiki', 'on: [b]');
    world.faults.begin(world.machines);
    world.network.cuts.add((...ends) => ends.includes(b));
    await sleep(90_000);
    assert.equal(b.programs('wiki').length, 1);
    assert.match((await problemOf(a, 'VOLUME_WAITING')).text, /the service still runs there/);
  },

  async 'a device names its removed relay, until the port leads to another member'(world) {
    const { a, b } = await setUpRelay(world);
    b.powerCut();
    await sleep(60_000);
    await world.must('node forget b --yes');
    await sleep(5_000);
    assert.match((await problemOf(a, 'NODE_DOWN')).text, /connects through b, which is no longer a member/);
    world.network.sites.forward(a);
    assert(await world.until(async () => (await problemOf(a, 'NODE_DOWN')) === undefined, 120_000, 5_000));
  },

  async 'a new address reverts if it cuts off a device, and stays if the port follows'(world) {
    const { a, b, device } = await setUpRelay(world);
    let forwardedTo = null;
    world.network.cuts.add(
      (from, to) => [from, to].includes(device) && (b.network.settings.fixed?.address ?? null) !== forwardedTo,
    );
    world.patienceMs = 300_000;
    const { code, err } = await world.robonet('node network address 10.77.0.50 --on b --yes', a);
    assert.notEqual(code, 0);
    assert.match(err, /b reverted the change: it cut off c/);
    assert.equal(b.network.settings.fixed, null);

    assert(await world.until(async () => (await problemOf(a, 'NODE_DOWN')) === undefined, 120_000, 5_000));
    await sleep(10_000);
    const changed = world.must('node network address 10.77.0.50 --on b --yes', a);
    await sleep(30_000);
    forwardedTo = '10.77.0.50/24';
    assert.match(await changed, /has 10.77.0.50/);
  },

  async 'work that cannot finish is a warning with its cause within a minute'(world) {
    await Owner.setUp(world, 3, 0);
    const [a, b, c] = world.machines;
    world.faults.begin(world.machines);
    void world.robonet('node network address current --on c --yes', a);
    assert(await world.until(() => c.network.trial?.state === 'open', 60_000, 100));
    c.powerCut();
    await sleep(60_000);
    const stuck = await problemOf(a, 'OPERATION_STUCK');
    assert.match(stuck.text, /cannot go on: .*\bc\b/);
    assert.equal(stuck.severity, 'warning');

    b.powerCut();
    await sleep(45_000);
    const withoutQuorum = await problemOf(a, 'OPERATION_STUCK');
    assert.match(withoutQuorum.text, /too few voters are online/);
    assert.deepEqual(withoutQuorum.remedies, []);

    b.powerOn();
    c.powerOn();
    await sleep(30_000);
    const [{ id }] = (await a.api('operations.list')).filter(({ kind }) => kind === 'network.change');
    await world.must(`operations follow ${id}`);
    assert.equal(await problemOf(a, 'OPERATION_STUCK'), undefined);
  },

  async 'a drain that no node can take over from says so, until it is undone'(world) {
    await Owner.setUp(world, 3, 0);
    const [a, b] = world.machines;
    world.faults.begin(world.machines);
    await world.must('service run web --replicas 3 --yes -- sleep 1000');
    await a.api('drain', { node: b.name, isOver: false });
    await sleep(60_000);
    assert.match((await problemOf(a, 'DRAIN_STUCK')).text, /service web cannot move: no other node can take it/);
    await world.must('node drain b --undo');
    await sleep(5_000);
    assert.equal(await problemOf(a, 'DRAIN_STUCK'), undefined);
  },
};
