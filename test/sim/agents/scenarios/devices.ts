/** Apps that name a device. */
import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { EXIT } from '#core/errors/exit-codes.ts';
import { plugStick, stickPath } from '#test/kit/usb-stick.ts';
import { IMAGE } from '../app.ts';
import type { SimMachine } from '../machine.ts';
import { confirmMovedDevice } from '../moved-device.ts';
import { inject } from '../faults.ts';
import { FACTS_FOLDER } from '../os/facts.ts';
import { SHARED_FOLDER } from '../os/files.ts';
import { sleep } from '../os/time.ts';
import { Owner } from '../owner.ts';
import type { Scenario, World } from '../world.ts';

const plug = (machine: SimMachine, serial: string, number = 0) =>
  plugStick(join(machine.root, FACTS_FOLDER), serial, number);

const givenDevices = (machine: SimMachine): string =>
  machine.workloads.manager
    .processes()
    .flatMap(({ spec, program }) => (program === undefined ? [] : (spec?.devices ?? [])))
    .map(({ source, target }) => `${source}:${target}`)
    .join();

async function deployWith(world: World, owner: Owner, device: string) {
  const app = world.addApp();
  const compose = app.nextCompose('good').replace('    depends_on', `    devices: ['${device}:/dev/zigbee']\n$&`);
  app.nextCompose = () => compose;
  await sleep(4_000);
  assert(await owner.deploy(app));
  await sleep(5_000);
  const runsOn = async (machine: SimMachine, withinMs = 15_000): Promise<void> =>
    assert(await world.until(() => world.serves(app) && app.holder === machine, withinMs), `on ${machine.name}`);
  return { app, runsOn };
}

const status = async (world: World): Promise<string> => (await world.robonet('status')).out;

/** A global app: `motors` and `lidar` each have a stick, and `nav` depends on `lidar`. */
function writeRobot(release: number, lidarRelease = 1, header = ''): string {
  const folder = `${SHARED_FOLDER}/rover`;
  const common = `image: ${IMAGE}, restart: always, deploy: {mode: global}`;
  mkdirSync(folder, { recursive: true });
  writeFileSync(
    `${folder}/compose.yaml`,
    `${header}services:
  motors: {${common}, devices: ['${stickPath('motors')}:/dev/motors'], environment: {RELEASE: '${release}'}}
  lidar: {${common}, devices: ['${stickPath('lidar')}:/dev/lidar'], environment: {RELEASE: '${lidarRelease}'}}
  nav: {${common}, depends_on: [lidar]}
`,
  );
  return folder;
}

const deployRobot = (world: World, release: number, lidarRelease = 1, ...flags: string[]) =>
  world.robonet(['app', 'up', writeRobot(release, lidarRelease), '--yes', ...flags]);

const containersOn = (machine: SimMachine) =>
  new Map(machine.programs('rover').map((program) => [program.context.container, program]));

export const scenarios: Record<string, Scenario> = {
  async 'an unplugged sensor concerns only its container, also through an update and a reboot'(world) {
    await Owner.setUp(world, 1, 0);
    const [a] = world.machines;
    const running = (): string => Array.from(containersOn(a).keys(), String).sort().join();
    plug(a, 'motors');
    const unplug = plug(a, 'lidar', 1);
    await sleep(4_000);
    assert.equal((await deployRobot(world, 1)).code, 0);
    const before = containersOn(a);

    unplug();
    await sleep(30_000);
    assert.equal(running(), 'motors,nav');
    for (const [name, program] of containersOn(a)) assert.equal(program, before.get(name));
    assert.match(await status(world), /Dongle_lidar\S+ is missing, so container lidar does not run[^]*0 of 1 service/);
    assert.equal((await world.robonet('app list --check')).code, 1);

    const update = await deployRobot(world, 2);
    assert.equal(update.code, EXIT.partlyFailed, update.err);
    assert.match(update.err, /runs in part on a/);
    assert.equal(containersOn(a).get('motors').context.environment.RELEASE, '2');

    a.powerCut();
    a.powerOn();
    await sleep(30_000);
    assert.equal(running(), 'motors');
    const motors = containersOn(a).get('motors');
    plug(a, 'lidar', 2);
    await sleep(20_000);
    assert.equal(running(), 'lidar,motors,nav');
    assert.equal(containersOn(a).get('motors'), motors);
    assert.doesNotMatch(await status(world), /missing/);
  },

  async 'a restart for a label waits for its hold through an unplugged sensor and a restart of the agent'(world) {
    await Owner.setUp(world, 1, 0);
    const [a] = world.machines;
    plug(a, 'motors');
    const unplug = plug(a, 'lidar', 1);
    await sleep(4_000);
    assert.equal((await deployRobot(world, 1)).code, 0);
    const motors = containersOn(a).get('motors');
    const isKept = (): boolean => containersOn(a).get('motors') === motors;
    const release = a.locks.take('rover', 'container motors', isKept);
    await world.must('node label a zone=field');
    await sleep(10_000);

    unplug();
    await sleep(20_000);
    assert(isKept() && !containersOn(a).has('lidar'));
    await a.stopAgent();
    a.startAgent();
    await sleep(15_000);
    plug(a, 'lidar', 1);
    await sleep(20_000);
    assert(isKept() && containersOn(a).has('lidar'));
    assert.match(await status(world), /the restart of rover waits for the hold/);

    release();
    await sleep(20_000);
    const zones = a.programs('rover').map(({ context }) => context.environment.ROBONET_LABEL_ZONE);
    assert.deepEqual(zones, ['field', 'field', 'field']);
  },

  async 'a narrower --on waits for the hold of the robot that it leaves out, and says that a pin ends'(world) {
    await Owner.setUp(world, 2, 0);
    const [a, b] = world.machines;
    for (const robot of [a, b]) {
      plug(robot, 'motors');
      plug(robot, 'lidar', 1);
    }
    await sleep(4_000);
    assert.equal((await deployRobot(world, 1)).code, 0);
    await world.must('app pin rover --on a');
    const { out, err } = await deployRobot(world, 1, 1, '--on', 'a', '--dry-run');
    assert.match(out + err, /rover stops on b/);
    assert.match(out + err, /The pin of a ends/);
    await world.must('app unpin rover --on a');

    const motors = containersOn(b).get('motors');
    const isKept = (): boolean => containersOn(b).get('motors') === motors;
    const release = b.locks.take('rover', 'container motors', isKept);
    const deploying = deployRobot(world, 1, 1, '--on', 'a');
    await sleep(60_000);
    assert(isKept());
    assert.match(await status(world), /the removal of rover waits for the hold/);
    release();
    assert(await world.until(() => b.programs('rover').length === 0, 30_000));
    assert.equal((await deploying).code, 0);
  },

  async 'a removal waits for its hold through an unplugged sensor, which does not count against the version'(world) {
    await Owner.setUp(world, 1, 0);
    const [a] = world.machines;
    plug(a, 'motors');
    const unplug = plug(a, 'lidar', 1);
    await world.must('node label a role=rover');
    await sleep(4_000);
    for (const release of [1, 2])
      await world.must(`app up ${writeRobot(release, 1, 'x-robonet: {needs: role=rover}\n')} --yes`);
    const motors = containersOn(a).get('motors');
    const isKept = (): boolean => containersOn(a).get('motors') === motors;
    const release = a.locks.take('rover', 'container motors', isKept);
    await world.must('node label a role=spare');
    await sleep(10_000);

    unplug();
    await sleep(40_000);
    assert(isKept() && !containersOn(a).has('lidar'));
    const problems = await status(world);
    assert.match(problems, /is missing, so container lidar does not run/);
    assert.match(problems, /the removal of rover waits for the hold/);
    assert.doesNotMatch(problems, /this node lacks|failed on/);
    plug(a, 'lidar', 1);
    await sleep(20_000);
    assert(isKept() && containersOn(a).has('lidar'));

    release();
    assert(await world.until(() => a.programs('rover').length === 0, 30_000));
  },

  async 'a narrower --on ends the pin of the only robot that it keeps'(world) {
    await Owner.setUp(world, 2, 0);
    const [a, b] = world.machines;
    for (const robot of [a, b]) {
      plug(robot, 'motors');
      plug(robot, 'lidar', 1);
    }
    await sleep(4_000);
    assert.equal((await deployRobot(world, 1)).code, 0);
    await world.must('app pin rover --on a');
    const { code, out, err } = await deployRobot(world, 2, 1, '--on', 'a');
    assert.match(out + err, /The pin of a ends/);
    assert.equal(code, 0, out + err);
    assert.equal(containersOn(a).get('motors').context.environment.RELEASE, '2');
    assert(await world.until(() => b.programs('rover').length === 0, 30_000));
    assert.doesNotMatch(await world.must('app list --check'), /pinned/);
  },

  async 'a canary without its sensor proves only an update that leaves that container alone'(world) {
    await Owner.setUp(world, 2, 0);
    const [a, b] = world.machines;
    const releaseOnA = (container: string): string => containersOn(a).get(container).context.environment.RELEASE;
    for (const robot of [a, b]) plug(robot, 'motors');
    plug(a, 'lidar', 1);
    await sleep(4_000);
    await deployRobot(world, 1);
    await sleep(15_000);
    await deployRobot(world, 2, 1, '--canary', 'b');
    assert.equal(releaseOnA('motors'), '2');

    const { code, err } = await deployRobot(world, 2, 2, '--canary', 'b');
    assert.equal(code, EXIT.partlyFailed, err);
    assert.match(err, /must first succeed on b, which lacks the device of a changed container/);
    await sleep(30_000);
    assert.equal(releaseOnA('lidar'), '1');
    plug(b, 'lidar', 1);
    assert(await world.until(() => containersOn(a).get('lidar')?.context.environment.RELEASE === '2', 60_000));
  },

  async 'a second stick of the same name is reported, and does not replace the first'(world) {
    const owner = await Owner.setUp(world, 1, 0);
    const [a] = world.machines;
    plug(a, 'same');
    plug(a, 'other', 2);
    const { app } = await deployWith(world, owner, stickPath('same'));
    assert.doesNotMatch(await status(world), /wrong device/);
    plug(a, 'same', 1);
    await sleep(20_000);
    assert.match(await status(world), /Dongle_same\S+ fits 2 attached devices/);
    assert.deepEqual([givenDevices(a), app.starts.length], ['/dev/ttyUSB0:/dev/zigbee', 2]);
  },

  async 'an app follows its stick with all its data, and takes no other stick'(world) {
    const owner = await Owner.setUp(world, 3, 0);
    const [a, b, c] = world.machines;
    plug(c, 'other');
    let unplug = plug(b, 'mine');
    const { app, runsOn } = await deployWith(world, owner, stickPath('mine'));
    await runsOn(b);
    assert.equal((await a.api('volumes.list'))[0].copies.length, 2);
    assert.match(await world.must('node b'), /ttyUSB0.*Zigbee Dongle[^]*\/dev\/usb-id\/10c4-ea60-mine/);
    assert.match((await world.robonet('volume move app1 --to c')).err, /c lacks a device of app1/);
    await world.must('node drain b');
    await world.must('node drain b --undo');
    assert.equal(app.starts.length, 2);

    unplug();
    plug(b, 'third');
    await sleep(20_000);
    assert(!world.serves(app));
    assert.match(await status(world), /Dongle_mine\S+ is missing[^]*0 of 1 service healthy/);
    unplug = plug(b, 'mine', 1);
    await runsOn(b, 6_000);
    assert.equal(givenDevices(b), '/dev/ttyUSB1:/dev/zigbee');

    unplug();
    plug(c, 'mine', 2);
    await runsOn(c);
    assert.equal(givenDevices(c), '/dev/ttyUSB2:/dev/zigbee');
    assert.deepEqual(app.lost, []);
    await sleep(10_000);
    assert.doesNotMatch(await status(world), /missing/);
  },

  async 'an app follows its stick minutes after its node has died or shut down (long)'(world) {
    const owner = await Owner.setUp(world, 3, 0);
    const [a, b, c] = world.machines;
    let unplug = plug(c, 'mine');
    const { runsOn } = await deployWith(world, owner, '/dev/usb-id/10c4-ea60-mine');
    const outage = inject(world, 'power-cut', c, 100_000);
    await sleep(80_000);
    assert.match(await status(world), /app1 is out of reach/);
    unplug();
    unplug = plug(b, 'mine');
    assert(await confirmMovedDevice(world));
    await runsOn(b, 25_000);
    await outage;
    await sleep(20_000);
    await b.shutDown();
    await sleep(10_000);
    unplug();
    plug(a, 'mine');
    assert(await confirmMovedDevice(world));
    await runsOn(a, 25_000);
  },

  async 'a generic path, or a name that two sticks share, moves no app'(world) {
    const owner = await Owner.setUp(world, 2, 0);
    const [a, b] = world.machines;
    const unplug = plug(a, 'same');
    plug(b, 'same');
    const apps = [await deployWith(world, owner, '/dev/ttyUSB0'), await deployWith(world, owner, stickPath('same'))];
    unplug();
    await sleep(30_000);
    assert.deepEqual([givenDevices(a), b.programs()], ['', []]);
    plug(a, 'same');
    for (const { runsOn } of apps) await runsOn(a);
  },

  async 'an app restarts if its stick was plugged in again while the agent was down, and only then (long)'(world) {
    const owner = await Owner.setUp(world, 1, 0);
    const [a] = world.machines;
    const unplug = plug(a, 'mine');
    const { app, runsOn } = await deployWith(world, owner, stickPath('mine'));
    for (const isReplugged of [false, true]) {
      await a.stopAgent();
      if (isReplugged) {
        unplug();
        plug(a, 'mine');
      }
      a.startAgent();
      await sleep(15_000);
      await runsOn(a);
      assert.equal(app.starts.length, isReplugged ? 3 : 2);
    }
  },
};
