/** Devices that lose their link or are expected to be away, and daily work on single nodes of a fleet. */
import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import { DAY, HOUR } from '#core/time/time.ts';
import { IMAGE } from '../app.ts';
import { inject } from '../faults.ts';
import { GlobalApp } from '../global-app.ts';
import { SHARED_FOLDER } from '../os/files.ts';
import { sleep } from '../os/time.ts';
import { BACKUP, Owner } from '../owner.ts';
import type { Scenario, World } from '../world.ts';
import { joinAsRemote } from '../remote-device.ts';

async function deployed(world: World, settings = '') {
  const owner = await Owner.setUp(world, 2, 0);
  const app = new GlobalApp(world);
  app.settings = settings;
  await update(app);
  return { owner, app, device: world.machines[1] };
}

async function update(app: GlobalApp) {
  const { code, out, err } = await app.deploy();
  assert.equal(code, 0, out + err);
  return out;
}

function cutOff(world: World, device) {
  const isCut = (from, to) => from === device || to === device;
  world.network.cuts.add(isCut);
  return () => world.network.cuts.delete(isCut);
}

/** Resolves just before the device's next such call takes effect. */
function atCall(device, pattern: RegExp, act: () => void) {
  return new Promise<void>((resolve) => {
    const fault = (name) => {
      if (!pattern.test(name)) return undefined;
      device.callFaults.delete(fault);
      resolve(act());
      return undefined;
    };
    device.callFaults.add(fault);
  });
}

const status = async (world: World) => (await world.robonet('status')).out;
const viewOf = async (world: World) => (await world.machines[0].api('services.list', { name: 'sensor' }))[0];
const reaches = async (world: World, app: GlobalApp, releases: string) =>
  assert(await world.until(() => app.releases() === releases), `${app.releases()} instead of ${releases}`);

/** The calls to the machine with which the steps of an update begin. */
const STEPS = {
  download: /\.images$/,
  hold: /\.apply$/,
  stop: /\.stopChanged$/,
  mark: /\.nested$/,
  start: /^services\.start$/,
  release: /\.release$/,
};

/** `rebootAfterMs` counts from the loss of the link. The device reboots once more when its app serves. */
async function loseLink(world: World, { owner, app, device }, step: string, behaviour, rebootAfterMs?: number) {
  const release = () => app.variablesOn(device)?.RELEASE;
  const earlier = release();
  const title = `${behaviour}, cut at ${step}, reboot after ${rebootAfterMs}`;
  world.history.note(title);
  if (step === 'download') {
    app.image = `localhost/sensor:${app.release}`;
    await owner.pushImage(app.image, app.image);
  }
  let reconnect;
  const isCut = atCall(device, STEPS[step], () => {
    reconnect = cutOff(world, device);
  });
  await app.deploy(behaviour, '--detach');
  await Promise.race([isCut, sleep(30_000)]);
  assert(reconnect, `${title}: the step has not come`);
  await sleep(rebootAfterMs ?? 5_000);
  if (rebootAfterMs !== undefined) await inject(world, 'power-cut', device, 0);
  assert(await world.until(release, 30_000), `${title}: it does not serve`);
  const running = release();
  const mustBeNew = behaviour === 'good' && step !== 'download' && (rebootAfterMs === undefined || step === 'release');
  if (mustBeNew) assert.equal(running, String(app.release), title);

  await sleep(6_000);
  const data = app.dataOn(device);
  await inject(world, 'reboot', device, 0);
  assert(await world.until(release, 8_000), `${title}: it does not start alone`);
  assert.equal(release(), running, title);
  reconnect();
  const wanted = behaviour === 'good' ? String(app.release) : earlier;
  const isSettled = async () => release() === wanted && (await viewOf(world)).state === 'healthy';
  assert(await world.until(isSettled, 150_000, 1_000), `${title}: ${JSON.stringify(await viewOf(world))}`);
  assert(app.dataOn(device).startsWith(data), `${title}: it has lost what it collected alone`);
}

const atEachStep =
  (behaviour): Scenario =>
  async (world) => {
    const fleet = await deployed(world, 'on: [b]');
    for (const step of Object.keys(STEPS))
      for (const rebootAfterMs of [undefined, 0, 1_500]) await loseLink(world, fleet, step, behaviour, rebootAfterMs);
  };

export const scenarios: Record<string, Scenario> = {
  async 'app up does not succeed before a node that has just joined runs the app'(world) {
    const owner = await Owner.setUp(world, 1, 0);
    const folder = `${SHARED_FOLDER}/beacon`;
    mkdirSync(folder, { recursive: true });
    const compose = `services: {main: {image: ${IMAGE}, restart: always, deploy: {mode: global}}}`;
    writeFileSync(`${folder}/compose.yaml`, compose);
    await world.must(`app up ${folder} --yes`);
    const newcomer = await world.addMachine();
    assert(await owner.join(newcomer));
    assert.match(await world.must(`app up ${folder} --yes`), /2 of 2 replicas healthy/);
    assert.equal(newcomer.programs('beacon').length, 1);
  },

  async 'a device that loses its link keeps a good update, undoes a bad one, and repeats an interrupted one'(world) {
    const fleet = await deployed(world, 'on: [b]');
    await loseLink(world, fleet, 'download', 'good', 1_500);
    await loseLink(world, fleet, 'stop', 'good');
    await loseLink(world, fleet, 'stop', 'exits');
    await loseLink(world, fleet, 'start', 'good', 1_500);
    // The store has the device's marks by now.
    await fleet.app.rewind('app rollback sensor --with-data --yes', [fleet.device]);
    await reaches(world, fleet.app, '-,3');
  },

  'the link drops at each step of a good update (long)': atEachStep('good'),
  'the link drops at each step of a bad update (long)': atEachStep('exits'),

  async 'a remote device updates an app that names only it without its link (long)'(world) {
    const owner = await Owner.setUp(world, 1, 0);
    const device = await joinAsRemote(world, await world.addMachine());
    const app = Object.assign(new GlobalApp(world), { mode: 'replicated', settings: 'on: [b]' });
    await update(app);
    const fleet = { owner, app, device };
    await loseLink(world, fleet, 'download', 'good', 0);
    await loseLink(world, fleet, 'stop', 'good');
    await loseLink(world, fleet, 'stop', 'exits');
    await loseLink(world, fleet, 'start', 'good', 1_500);
  },

  async 'a version that keeps restarting its node is given up (long)'(world) {
    const { app, device } = await deployed(world, 'on: [b]');
    await app.deploy('good', '--detach');
    const isOnTrial = () => device.programs('sensor')[0]?.context.environment.RELEASE === '2';
    let starts = 0;
    for (; starts < 5 && (await world.until(isOnTrial, 60_000)); starts += 1)
      await inject(world, 'power-cut', device, 0);
    assert.equal(starts, 3);
    assert.match(await status(world), /was undone.*interrupted/s);
    assert.equal(app.releases(), '-,1');
  },

  async 'a device that may be away fails nothing, and is reported after its time'(world) {
    const { app, device } = await deployed(world);
    const [a] = world.machines;
    const alerts = async () => (await a.api('alerts.list', {})).alerts.map(({ rule }) => rule);
    await world.must('service run notes --on b --volume data --yes -- serve');
    const { request } = await device.apiWithoutKey('status.allow-absence', { node: 'b', forMs: DAY });
    await world.must(`deny ${request} --yes`);
    await assert.rejects(world.must('node away a --for 2d'), /is a voter/);
    assert.match(await world.must('node away b --for 2d'), /b +2 d +online/);
    world.faults.begin([device]);
    // It is the first stage.
    void atCall(device, STEPS.stop, () => void world.main.run(() => sleep(0).then(() => device.powerCut())));
    assert.match(await update(app), /b is unreachable, and catches up/);
    await world.must(`backup run ${BACKUP} --system-disk`);
    await world.must('app list sensor --check');
    await world.skip(DAY);
    await sleep(100_000);
    assert.deepEqual(await alerts(), []);
    const { problems, unchecked } = await a.api('status.checked');
    assert.deepEqual(
      problems.filter(({ severity }) => severity !== 'notice'),
      [],
    );
    assert.deepEqual(unchecked, [{ node: 'b', reason: 'asleep' }]);

    await inject(world, 'agent-restart', a, 0);
    await sleep(5_000);
    await world.skip(DAY + HOUR);
    assert(await world.until(async () => (await alerts()).includes('node-down'), 200_000, 5_000));
    device.powerOn();
    await reaches(world, app, '2,2');
  },

  async 'one node is pinned, restarted and stopped'(world) {
    const { app, device } = await deployed(world);
    const [a] = world.machines;
    const stop = { node: 'a', isStopped: true };
    await assert.rejects(device.apiWithoutKey('services.set-on-node', { name: 'sensor', ...stop }), /admin/);
    await world.must('app pin sensor --on a --dry-run');
    await world.must('app pin sensor --on b');
    await update(app);
    assert.match(await update(app), /b is pinned/);
    assert.match(await world.must('app list --check'), /\(pinned\)/);
    const [onA, onB] = world.machines.map((machine) => machine.programs('sensor')[0]);
    await world.must('app restart sensor --on b');
    assert(!onB.isHealthy());
    await world.must('app stop sensor --on b');
    assert(onA.isHealthy());
    await update(app);
    assert.equal(app.releases(), '4,-');
    await assert.rejects(world.must('app restart sensor --on b'), /does not run sensor/);
    await assert.rejects(world.must('volume remove sensor@b --yes'), /uses them/);
    assert.doesNotMatch(await status(world), /service sensor/);
    await world.must('app start sensor --on b');
    assert.equal(app.releases(), '4,1');
    await world.must('app unpin sensor --on b');
    await reaches(world, app, '4,4');

    await world.must('service run probe --mode global -- serve');
    await device.apiWithoutKey('services.set-on-node', { name: 'probe', ...stop });
    assert(await world.until(() => a.programs('probe').length === 0));
    await world.must('sentinel undo b --since 1h --yes');
    assert(await world.until(() => a.programs('probe').length === 1));
  },
};
