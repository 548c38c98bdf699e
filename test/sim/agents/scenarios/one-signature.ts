/** Buttons that need several approvals. The tab closes after one signature, and the power fails after every step. */
import assert from 'node:assert/strict';
import { renameSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { devicePairing } from '#agent/features/interfaces/ui/pairing-kind.ts';
import { prepareAction, rejoinAction } from '#agent/features/interfaces/ui/panels/node-actions.ts';
import { scheduleAction } from '#agent/features/maintenance/backups/page/set-up-actions.ts';
import { App } from '../app.ts';
import { REMOTE_SECRET } from '../fakes/remote-targets.ts';
import { interrupted, onEachSize } from '../interruption.ts';
import { SHARED_FOLDER } from '../os/files.ts';
import { sleep } from '../os/time.ts';
import { Owner } from '../owner.ts';
import { press } from '../page.ts';
import type { Scenario, World } from '../world.ts';
import { printKey, replaceMesh, RESTORE_ALL } from './restore-operation.ts';

const KEY = `${SHARED_FOLDER}/.config/robonet/operator.key`;
const BUCKET = {
  target: 'remote',
  address: 's3://bucket/home',
  endpoint: 'http://10.77.0.10:9000',
  id: 'id',
  secret: REMOTE_SECRET,
};

/** Returns the steps after which the power was cut. */
async function finishes(world: World, actionOf, { values = {}, on = world.machines[0], failsOver = false } = {}) {
  // A power cut can end the process of the page before it has its response.
  const pressed = () => Promise.race([press(world, actionOf, values, on, { closesTab: true }), sleep(10_000)]);
  const { operation, cuts } = await interrupted(world, pressed, { failsOver });
  assert.equal(operation.state, 'done', JSON.stringify(operation.error));
  return cuts;
}

/** The owner goes on with the new device's key. */
async function pairAdmin(world: World, name: string, options): Promise<void> {
  renameSync(KEY, `${KEY}.old`);
  const { key } = JSON.parse(await world.must('operator key --json'));
  renameSync(KEY, `${KEY}.new`);
  renameSync(`${KEY}.old`, KEY);
  const action = {
    preview: () => ({ steps: [] }),
    run: ({ operate }) => operate(devicePairing, { name, key, role: 'admin' }),
  };
  assert.deepEqual(await finishes(world, () => action, options), ['recording the device', `letting ${name} in`]);
  renameSync(`${KEY}.new`, KEY);
}

/** Every node votes, so that no request passes without the signature. */
async function withVoters(world: World, nodes: number) {
  await Owner.setUp(world, nodes, 0);
  if (nodes === 2) await world.must('voters add b');
  return { a: world.machines[0], failsOver: nodes === 3 };
}

async function pairs(world: World, nodes: number): Promise<void> {
  const { a, failsOver } = await withVoters(world, nodes);
  await pairAdmin(world, 'phone', { failsOver });
  await sleep(10_000);
  assert.equal((await a.api('ui.status')).devices[0].name, 'phone');
}

async function setsUp(world: World, nodes: number): Promise<void> {
  const { a, failsOver } = await withVoters(world, nodes);
  const cuts = await finishes(world, (api) => scheduleAction({ api, timeZone: 'UTC' }), { values: BUCKET, failsOver });
  assert.deepEqual(cuts.slice(0, 2), ['storing the credentials', 'storing the schedule']);
  await sleep(10_000);
  const [{ path, schedule }] = await a.api('backups.list');
  assert.deepEqual([path, schedule.ended], [BUCKET.address, null]);
  assert((await a.api('backups.credentials', { path })).includes(BUCKET.secret));
}

async function prepares(world: World, nodes: number): Promise<void> {
  const { a } = await withVoters(world, nodes);
  // More than fit into one request.
  const names = Array.from({ length: 27 }, (_, index) => `token${index}`);
  for (const name of names) await world.must(`secret set ${name} --on a --file ${file('token', 'quince')}`);
  for (const own of [names.slice(0, 14), names.slice(14)]) {
    const options = own.map((name) => `--secret ${name.toUpperCase()}=${name}`).join(' ');
    await world.must(`service run ${own[0]} --replicas 0 ${options} --yes -- sleep 1000`);
  }
  assert.equal((await finishes(world, (api) => prepareAction(api, 'b'))).length, 2);
  assert.deepEqual((await a.api('services.node-needs', { node: 'b' })).secrets, []);
}

function file(name: string, text: string): string {
  writeFileSync(`${SHARED_FOLDER}/${name}`, text);
  return `${SHARED_FOLDER}/${name}`;
}

export const scenarios: Record<string, Scenario> = {
  ...onEachSize('ui.pair', pairs),
  ...onEachSize('backups.set-up', setsUp, { quick: 2 }),
  ...onEachSize('services.prepare', prepares, { alone: ['node prepare a', /Nothing to add/] }),

  async 'one signature of a phone that was paired after the takeover lets a board rejoin'(world) {
    await Owner.setUp(world, 2, 0);
    const [a, b] = world.machines;
    world.faults.begin([a, b]);
    world.faults.hasDestroyed = true;
    a.powerCut();
    await sleep(30_000);
    await world.must('node take-over a --yes', b);
    for (const name of ['tablet', 'phone']) await pairAdmin(world, name, { on: b });
    await world.must('operator revoke tablet', b);
    a.powerOn();
    assert(await world.until(async () => (await b.api('status')).mesh.repairs.length > 0, 60_000));
    await sleep(10_000);
    assert.equal(
      (await press(world, (api) => rejoinAction(api, 'b', 'a'), {}, b)).message,
      'The log of b is now also that of a.',
    );
    await sleep(10_000);
    assert.deepEqual(
      (await a.api('ui.status')).devices.map(({ name }) => name),
      ['phone'],
    );
  },

  async 'one signature restores a whole mesh on three voters (long)'(world) {
    const owner = await Owner.setUp(world, 1, 0);
    // Its data goes back to the backup, so the world does not check it.
    assert(await owner.deploy(new App(0)));
    createServer((_, response) => response.end()).listen(8080);
    for (const line of [
      `secret set hook --on a --file ${file('token', 'quince')}`,
      'config set images.insecure 127.0.0.1:5000',
      'node label a room=attic',
      `alerts apply ${file('alerts.yaml', 'receivers: [{webhook: "http://10.77.0.10:8080/", secret: hook}]')}`,
      `workflow apply ${file('dump.yaml', 'name: dump\nsteps: {one: {run: "true", on: a, secrets: {TOKEN: hook}}}')} --yes`,
      'auto-update app app1 --yes',
      'auto-update nodes --yes',
    ])
      await world.must(line);
    await printKey(world);
    assert(await owner.backUp());
    const founder = await replaceMesh(world, owner);
    for (const machine of [await world.addMachine(), await world.addMachine()]) {
      assert(await owner.join(machine));
      await world.must(`voters add ${machine.name}`);
    }
    await sleep(10_000);
    const { operation } = await interrupted(world, RESTORE_ALL, { on: founder });
    assert.equal(operation.state, 'done', JSON.stringify(operation.error));
    assert.match(await world.must('auto-update list'), /app1/);
    assert.match(await world.must('workflow list'), /dump/);
  },
};
