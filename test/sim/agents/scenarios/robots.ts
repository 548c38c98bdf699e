/** Apps whose node is cut off while their devices stay or move. The check `one-writer` runs throughout. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { plugStick, stickPath } from '#test/kit/usb-stick.ts';
import { type App, writesMissingFrom } from '../app.ts';
import type { SimMachine } from '../machine.ts';
import { solve } from '../first-remedy.ts';
import { confirmMovedDevice } from '../moved-device.ts';
import { inject } from '../faults.ts';
import { FACTS_FOLDER } from '../os/facts.ts';
import { now, sleep } from '../os/time.ts';
import { Owner } from '../owner.ts';
import type { Scenario, World } from '../world.ts';

const MODEL = '/dev/usb-id/10c4-ea60';

class Stick {
  readonly #serial: string;
  readonly #number: number;
  #unplug: (() => void) | undefined;
  machine: SimMachine | undefined;

  constructor(serial: string, machine: SimMachine, number = 0) {
    this.#serial = serial;
    this.#number = number;
    this.moveTo(machine);
  }

  moveTo(machine: SimMachine | undefined): void {
    this.#unplug?.();
    this.#unplug = machine && plugStick(join(machine.root, FACTS_FOLDER), this.#serial, this.#number);
    this.machine = machine;
  }
}

/** The container `web` gets the first device, and `db` a second one. */
async function deploy(world: World, owner: Owner, first: string, second?: string): Promise<App> {
  const app = world.addApp();
  let compose = app.nextCompose('good').replace('    depends_on', `    devices: ['${first}:/dev/motors']\n$&`);
  if (second !== undefined) compose = compose.replace('  db:\n', `$&    devices: ['${second}:/dev/lidar']\n`);
  app.nextCompose = () => compose;
  await sleep(4_000);
  assert(await owner.deploy(app));
  await sleep(10_000);
  return app;
}

async function runsOn(world: World, app: App, machine: SimMachine, withinMs = 45_000): Promise<void> {
  assert(await world.until(() => world.serves(app) && app.holder === machine, withinMs), `on ${machine.name}`);
}

async function neverPauses(app: App, during: Promise<unknown>): Promise<void> {
  const starts = app.starts.length;
  let hasEnded = false;
  void during.then(() => {
    hasEnded = true;
  });
  while (!hasEnded) {
    await sleep(500);
    assert(now() - app.servedAt <= 1_000, 'the app has paused');
  }
  assert.equal(app.starts.length, starts);
}

/** Returns the function that ends the cut. */
function cutOff(world: World, machine: SimMachine): () => void {
  const isCut = (from: unknown, to: unknown): boolean => from === machine || to === machine;
  const end = world.faults.begin([machine], 'unplug');
  world.network.cuts.add(isCut);
  return () => {
    world.network.cuts.delete(isCut);
    end();
  };
}

const holderOf = async (machine: SimMachine): Promise<string> => (await machine.api('volumes.list'))[0].holder;

function checkLosses(world: World, app: App): Promise<void> {
  const kept = new Set(writesMissingFrom(app.head, undefined));
  const lost = app.writes.filter((write) => !kept.has(write));
  return world.data.checkStated(app, world.machines[0]!, lost);
}

async function keepsItsApp(world: World, nodes: number, device: string, isEdge = false): Promise<void> {
  const owner = await Owner.setUp(world, nodes, 0);
  const [a, robot] = world.machines;
  if (isEdge) await world.must('config set class edge --node b');
  new Stick('mine', robot);
  const app = await deploy(world, owner, device);
  const reconnect = cutOff(world, robot);
  await neverPauses(app, sleep(40_000));
  const { out } = await world.robonet('status', a);
  await neverPauses(app, inject(world, 'agent-crash', robot, 40_000));
  await neverPauses(app, sleep(15_000));
  await inject(world, 'reboot', robot, 1_000);
  await runsOn(world, app, robot, isEdge ? 45_000 : 25_000);
  await neverPauses(app, sleep(15_000));
  assert.equal(await holderOf(a), 'b');
  reconnect();
  await neverPauses(app, sleep(30_000));
  assert.deepEqual(app.lost, []);
  assert.doesNotMatch(out, /is missing|not plugged in/);
  assert.match(out, /app1 is out of reach/);
}

async function keepsFromTwin(world: World, serial: string, isKnown = false): Promise<void> {
  const owner = await Owner.setUp(world, 3, 0);
  const [a, b, c] = world.machines;
  new Stick(serial, b);
  const app = await deploy(world, owner, stickPath(serial));
  if (isKnown) new Stick(serial, c);
  await sleep(40_000);
  const reconnect = cutOff(world, b);
  await neverPauses(app, sleep(30_000));
  if (!isKnown) new Stick(serial, c);
  await neverPauses(app, sleep(60_000));
  const { out } = await world.robonet('status --verbose', a);
  assert.match(out, /c now has .* may be a second device[^]*Only if you have moved the device/);
  assert.doesNotMatch(out, /app1 is down/);
  assert.equal(await holderOf(a), 'b');
  reconnect();
  await neverPauses(app, sleep(30_000));
  assert.deepEqual(app.lost, []);
  assert.doesNotMatch((await world.robonet('status', a)).out, /second device/);
}

async function movesInAnyOrder(world: World, device: string, steps: number): Promise<void> {
  const owner = await Owner.setUp(world, 3, 0);
  const { machines } = world;
  const rng = world.rng.fork('orders');
  const pick = <Item>(items: readonly Item[]): Item => items[Math.floor(rng.next() * items.length)]!;
  const stick = new Stick('mine', machines[1]);
  const app = await deploy(world, owner, device);
  world.data.isLossStatedLater = true;
  const end = world.faults.begin(machines, 'unplug');
  const faults = new Map<SimMachine, Promise<unknown>>();
  for (let step = 0; step < steps; step += 1) {
    const machine = pick(machines);
    const kind = pick(['move', 'move', 'move', 'unplug', 'unplug', 'link-cut', 'power-cut', 'agent-crash'] as const);
    if (kind === 'move') {
      stick.moveTo(machine === stick.machine ? undefined : machine);
      world.history.note(`the stick is on ${stick.machine?.name ?? 'no node'}`);
    } else if (!faults.has(machine)) {
      const fault = inject(world, kind, machine, pick([8_000, 40_000, 90_000]));
      faults.set(
        machine,
        fault.then(() => faults.delete(machine)),
      );
    }
    await sleep(pick([500, 4_000, 15_000, 35_000]));
    await confirmMovedDevice(world, 0);
  }
  await Promise.all(faults.values());
  end();
  if (stick.machine === undefined) stick.moveTo(machines[0]);
  await sleep(60_000);
  await runsOn(world, app, stick.machine!);
  await checkLosses(world, app);
}

export const scenarios: Record<string, Scenario> = {
  'a robot keeps its app out of range, through a crash of its agent and a reboot': (world) =>
    keepsItsApp(world, 3, stickPath('mine')),
  'so does a robot beside a single base station (long)': (world) => keepsItsApp(world, 2, `${MODEL}-mine`),
  'so does an edge node whose stick has no unique name (long)': (world) => keepsItsApp(world, 3, MODEL, true),

  async 'a stick that goes back and forth between a cut-off node and another makes no second writer'(world) {
    const owner = await Owner.setUp(world, 3, 0);
    const [a, b, c] = world.machines;
    const stick = new Stick('mine', b);
    const app = await deploy(world, owner, stickPath('mine'));
    world.data.isLossStatedLater = true;
    const reconnect = cutOff(world, b);
    b.killAgent();
    await sleep(15_000);
    stick.moveTo(c);
    assert(await confirmMovedDevice(world));
    await runsOn(world, app, c);
    b.powerCut();
    stick.moveTo(b);
    b.powerOn();
    await runsOn(world, app, b);
    await sleep(5_000);
    reconnect();
    await sleep(45_000);
    await runsOn(world, app, b);
    assert.equal(await holderOf(a), 'b');
    await checkLosses(world, app);
  },

  async 'the stick of a node that was shut down brings every write to the next node'(world) {
    const owner = await Owner.setUp(world, 3, 0);
    const [a, b, c] = world.machines;
    const stick = new Stick('mine', b);
    const app = await deploy(world, owner, stickPath('mine'));
    const reboot = inject(world, 'reboot', b, 120_000);
    await sleep(80_000);
    assert.equal(await holderOf(a), 'b');
    stick.moveTo(c);
    await solve(world, 'VOLUME_DEVICE_APPEARED');
    await runsOn(world, app, c);
    assert.deepEqual(app.lost, []);
    await reboot;
    await sleep(30_000);
    assert.equal((await a.api('volumes.list'))[0].loss, null);
    // The former holder has returned, so the successor no longer stops with the stick.
    stick.moveTo(undefined);
    await sleep(20_000);
    assert.equal(c.programs(app.name).length, 1);
  },

  async 'one of two devices keeps the lease of a robot that is out of range (long)'(world) {
    const owner = await Owner.setUp(world, 3, 0);
    const [a, b, c] = world.machines;
    const motors = new Stick('motors', b);
    new Stick('lidar', b, 1);
    const app = await deploy(world, owner, stickPath('motors'), stickPath('lidar'));
    cutOff(world, b);
    motors.moveTo(c);
    await sleep(60_000);
    assert.equal(b.programs(app.name).length, 1);
    assert.equal(await holderOf(a), 'b');
  },

  'a twin that appears while the node is cut off makes no second writer': (world) => keepsFromTwin(world, 'mine'),
  'nor does one with a serial number that many sticks have': (world) => keepsFromTwin(world, '0001'),
  'nor does one that was seen before (long)': (world) => keepsFromTwin(world, 'mine', true),

  'links are cut and a stick moves in random order': (world) => movesInAnyOrder(world, stickPath('mine'), 12),
  'the same with many steps (long)': (world) => movesInAnyOrder(world, stickPath('mine'), 40),
  'the same with a name that two sticks could share (long)': (world) => movesInAnyOrder(world, MODEL, 40),
};
