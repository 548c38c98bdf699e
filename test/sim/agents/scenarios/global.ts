/** Apps on every node, their updates in stages, and apps that work while their node is cut off. */
import assert from 'node:assert/strict';
import { inject } from '../faults.ts';
import { GlobalApp } from '../global-app.ts';
import { sleep } from '../os/time.ts';
import { BACKUP, Owner } from '../owner.ts';
import { SPOILT_FILE } from '../program.ts';
import type { Scenario, World } from '../world.ts';
import { printKey, replaceMesh, RESTORE_ALL } from './restore-operation.ts';

async function succeeds(command) {
  const { code, out, err } = await command;
  assert.equal(code, 0, out + err);
  return out + err;
}

async function fails(command, cause: RegExp) {
  const { code, out, err } = await command;
  assert.notEqual(code, 0, out + err);
  assert.match(err, cause);
}

async function deployed(world: World, nodes: number) {
  const owner = await Owner.setUp(world, nodes, 0);
  const app = new GlobalApp(world);
  assert.match(await succeeds(app.deploy()), /including nodes that join or match later/);
  return { owner, app };
}

const reaches = async (world: World, app: GlobalApp, releases: string) =>
  assert(await world.until(() => app.releases() === releases, 90_000), `${app.releases()} instead of ${releases}`);

const status = async (world: World) => (await world.robonet('status --verbose')).out;

export const scenarios: Record<string, Scenario> = {
  async 'a new node gets the app, a bad version stops at its canary, and a node that was off catches up'(world) {
    const { owner, app } = await deployed(world, 2);
    assert(await owner.join(await world.addMachine()));
    await reaches(world, app, '1,1,1');
    const [, b, c] = world.machines;
    world.faults.begin([c]);
    c.powerCut();
    await sleep(15_000);
    await fails(app.deploy('exits', '--canary', 'b'), /failed: on b.*undone/s);
    assert.deepEqual(
      [...app.reached.get(2)].map(({ name }) => name),
      [b.name],
    );
    await fails(app.deploy('good', '--canary', 'x'), /canary x is not a node/);
    await fails(app.deploy('good', '--canary', 'c'), /must first succeed on c/);
    assert.equal(app.releases(), '1,1,-');
    app.updateConfig = 'parallelism: 0';
    assert.match(await succeeds(app.deploy()), /c is unreachable, and catches up/);
    assert.match(await world.must('app list'), / c .*unreachable.*\(old\)/);
    assert.doesNotMatch(await status(world), /no problems/);
    c.powerOn();
    await reaches(world, app, '5,5,5');
  },

  async 'labels choose the nodes and their variables, and a node that stops matching keeps its data'(world) {
    await Owner.setUp(world, 2, 0);
    const [a, b] = world.machines;
    const app = new GlobalApp(world);
    app.settings = "needs: role=probe, environment: {room=attic: {RATE: 5}, a: {KEY: '${TOKEN}'}}";
    await world.must('node label a role=probe');
    await succeeds(app.deploy());
    assert.equal(app.releases(), '1,-');
    assert.equal(app.variablesOn(a).KEY, 'secret-of-sensor');
    assert.doesNotMatch(await world.must('app list --json'), /secret-of-sensor/);
    await world.must('node label b role=probe');
    await reaches(world, app, '1,1');
    await world.must('node label b room=attic');
    assert(await world.until(() => app.variablesOn(b)?.RATE === '5'));
    assert.partialDeepStrictEqual(app.variablesOn(b), { ROBONET_NODE: 'b', ROBONET_LABEL_ROOM: 'attic' });
    assert.equal(app.variablesOn(b).KEY, undefined);
    await world.must('node label b role=none');
    await reaches(world, app, '1,-');
    await world.must('node rename b garden');
    await world.must('node label garden role=probe');
    await reaches(world, app, '1,1');
    await fails(world.robonet('volume remove sensor --yes'), /uses them/);
    await fails(world.robonet('volume move sensor@a --to garden'), /belongs to a/);
    await assert.rejects(a.api('volumes.import', { volume: 'sensor/data', dryRun: true }), /already has the volumes/);
    await world.must('app down sensor');
    await fails(world.robonet('service run sensor --volume data --yes -- serve'), /volumes from another mode/);
    await fails(app.deploy('exits'), /undone/);
    await reaches(world, app, '1,1');
    await world.must('app down sensor');
    await world.must('volume remove sensor --yes');
    assert(await world.until(() => b.disk.stored('sensor@b').length + a.disk.stored('sensor@a').length === 0));
  },

  async 'a failure in a later stage pauses the update, and a rollback takes the data back'(world) {
    const { app } = await deployed(world, 2);
    const [a] = world.machines;
    app.settings = 'canary: a, environment: {b: {BEHAVIOUR: exits}}';
    await fails(app.deploy(), /failed on b/);
    await reaches(world, app, '2,1');
    await sleep(10_000);
    assert.equal(app.releases(), '2,1');
    assert.match(await status(world), /sensor is stalled/);
    const later = app.dataOn(a);
    assert.match(await world.must('app history sensor'), /replaced +\d+-\d+/);
    await app.rewind('app rollback sensor --with-data --yes', [a]);
    await reaches(world, app, '1,1');
    assert(!app.dataOn(a).startsWith(later));
  },

  async 'the failed update of a global program is undone, and its data stays'(world) {
    await Owner.setUp(world, 2, 0);
    await world.must('service run probe --mode global --volume data --env-on b:RATE=5 -- serve');
    const [a, b] = world.machines;
    const [untouched] = a.programs('probe');
    await fails(world.robonet('service update probe --canary b --env BEHAVIOUR=exits'), /failed on b/);
    assert(await world.until(() => b.programs('probe')[0]?.isHealthy()));
    const { volumes, environment } = b.programs('probe')[0].context;
    assert.deepEqual(
      [...volumes.values()].map((volume) => volume.read(SPOILT_FILE) !== undefined),
      [true],
    );
    assert.equal(environment.RATE, '5');
    assert(untouched.isHealthy());
  },

  async 'a global app and one with manual failover start with no other node in reach'(world) {
    const { owner, app } = await deployed(world, 3);
    const manual = world.addApp();
    manual.extras = 'x-robonet: {failover: manual}\n';
    await owner.deploy(manual);
    app.updateConfig = 'parallelism: 0';
    await succeeds(app.deploy());
    const { holder } = manual;
    const outage = inject(world, 'unplug', holder, 70_000);
    await inject(world, 'power-cut', holder, 0);
    assert(await world.until(() => world.serves(manual) && app.releases() === '2,2,2', 45_000), app.releases());
    assert(!(await world.until(() => !world.serves(manual) || app.releases() !== '2,2,2', 15_000)));
    await outage;
    await sleep(20_000);
    await holder.shutDown();
    assert(!(await world.until(() => manual.holder !== holder, 25_000)));
    assert.match(await status(world), /failover is manual.*node take-over/s);
    await world.must(`node take-over ${holder.name} --yes`);
    assert(await world.until(() => world.serves(manual)));
  },

  async 'the data of each node returns from a backup, also on a new node and in a new mesh'(world) {
    const { owner, app } = await deployed(world, 2);
    const [a, b] = world.machines;
    const saved = app.dataOn(a);
    await world.must(`backup run ${BACKUP} --system-disk`);
    await printKey(world);
    await world.must(`backup drill ${BACKUP}`);
    for (const [subject, machines] of [
      ['sensor@b', [b]],
      ['sensor', [a, b]],
    ]) {
      await sleep(6_000);
      const later = machines.map((machine) => app.dataOn(machine));
      await app.rewind(`backup restore ${subject} --from ${BACKUP} --yes`, machines);
      await reaches(world, app, '1,1');
      assert(machines.every((machine, index) => !app.dataOn(machine).startsWith(later[index])));
    }
    await b.shutDown();
    owner.discard(b);
    await sleep(5_000);
    await fails(world.robonet(`backup restore sensor@b --on a --from ${BACKUP} --yes`), /b is offline/);
    assert.match(
      await world.must(`backup run ${BACKUP} --system-disk`),
      /not in the backup: the latest data of sensor@b/,
    );
    assert.match(await status(world), /partly backed up.*sensor@b, whose node was offline/s);
    assert.match(await world.must(`backup list ${BACKUP}`), /incomplete +sensor@a/);
    await world.must('node forget b --yes');
    await sleep(10_000);
    assert.match(await status(world), /volume remove sensor@b/);
    await fails(world.robonet(`backup restore sensor@b --on a --from ${BACKUP} --yes`), /already has the volumes/);
    const spare = await world.addMachine();
    assert(await owner.join(spare));
    await reaches(world, app, '1,1');
    await world.must('node rename c b');
    await sleep(5_000);
    app.restoring.add(spare);
    await world.must(`backup restore sensor@b --from ${BACKUP} --yes`);
    await reaches(world, app, '1,1');
    assert.match(app.dataOn(spare), /^b/);

    const machine = await replaceMesh(world, owner);
    await fails(world.robonet(RESTORE_ALL), /sensor@b/);
    await reaches(world, app, '1');
    assert(app.dataOn(machine).startsWith(saved));
  },

  async 'a first backup that fails for one app still restores the others (long)'(world) {
    await deployed(world, 2);
    await world.must('service run notes --on b --volume data --yes -- serve');
    await world.machines[1].shutDown();
    await world.robonet('backup run /srv/backup --on a --every 1d --system-disk');
    for (let tries = 0; !/could not be copied/.test(await status(world)); tries += 1) {
      assert(tries < 30);
      await sleep(10_000);
    }
    await world.must('backup restore sensor@a --dry-run');
  },

  async 'a bad version reaches one of 20 nodes (long)'(world) {
    const { app } = await deployed(world, 20);
    app.updateConfig = 'parallelism: 10';
    await fails(app.deploy('exits', '--canary', 'k'), /undone/);
    await sleep(20_000);
    assert.equal(app.reached.get(2).size, 1);
    await succeeds(app.deploy('good', '--canary', 'k'));
    assert.equal(app.releases(), Array(20).fill(3).join());
  },
};
