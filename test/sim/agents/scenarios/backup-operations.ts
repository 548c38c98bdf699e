/** Backups and restores as operations: their client is killed, and their node loses power after each step. */
import assert from 'node:assert/strict';
import { rmSync, writeFileSync } from 'node:fs';
import { SOCKET_PATH } from '#agent/api/client.ts';
import { backups } from '#agent/features/maintenance/backups/feature.ts';
import { Registry } from '#agent/features/maintenance/backups/records/registry.ts';
import { seal } from '#agent/lib/secrets/envelope.ts';
import { runRobonet } from '#test/kit/command-line.ts';
import { REMOTE_SECRET } from '../fakes/remote-targets.ts';
import { interrupted, onEachSize } from '../interruption.ts';
import { SHARED_FOLDER } from '../os/files.ts';
import { now, sleep } from '../os/time.ts';
import { BACKUP, Owner } from '../owner.ts';
import type { Scenario, World } from '../world.ts';
import { printKey, replaceMesh, RESTORE_ALL } from './restore-operation.ts';
import { backedUp } from './restore.ts';

const codesOf = async (world: World) =>
  JSON.parse((await world.robonet('status --json')).out).problems.map(({ code }) => code);

/** The world then accepts the app's older data. */
function expectRewind(app) {
  const rewind = { notBefore: -Infinity, notAfter: now(), askedAt: now(), isConfirmed: false };
  app.rewinds.add(rewind);
  return rewind;
}

const REMOTE = 's3://backups/mesh';
const RESTORE_REMOTE = `backup restore app1 --from ${REMOTE} --yes`;

function remoteRun(): string {
  writeFileSync(`${SHARED_FOLDER}/s3.env`, `AWS_ACCESS_KEY_ID=owner\nAWS_SECRET_ACCESS_KEY=${REMOTE_SECRET}\n`);
  return `backup run ${REMOTE} --credentials ${SHARED_FOLDER}/s3.env`;
}

async function withRemoteSchedule(world: World) {
  const { app } = await backedUp(world, 3);
  await world.must(`${remoteRun()} --every 1d`);
  await sleep(20_000);
  expectRewind(app);
  return app;
}

async function cutDuringRestore(world: World, machine): Promise<void> {
  assert(await world.until(async () => (await machine.api('backups.restores')).length > 0, 60_000, 10));
  world.faults.begin([machine]);
  machine.powerCut();
}

async function backUpOnce(world: World, nodes: number): Promise<void> {
  const { app } = await backedUp(world, nodes);
  const { operation } = await interrupted(world, remoteRun());
  assert.equal(operation.state, 'done', operation.error?.message);
  await sleep(45_000);
  expectRewind(app);
  assert.match(await world.must(`${RESTORE_REMOTE} --credentials ${SHARED_FOLDER}/s3.env`), /restored/);
  assert(await world.until(() => world.serves(app)));
}

async function backUpOnSchedule(world: World, nodes: number) {
  const { owner, app } = await backedUp(world, nodes);
  const runner = world.machines.at(-1);
  const lastGood = async () => (await runner.api('backups.list')).find(({ schedule }) => schedule !== null).lastGood.at;
  await world.must(`backup run /srv/backup --on ${runner.name} --every 1d --system-disk`);
  const first = await lastGood();
  await sleep(3_000);
  const backup = await interrupted(world, 'backup run');
  assert.deepEqual([backup.operation.state, backup.cuts], ['done', ['copying to /srv/backup']]);
  assert((await lastGood()) > first);
  return { owner, app };
}

async function backUpAndRestore(world: World, nodes: number): Promise<void> {
  const { owner, app } = await backUpOnSchedule(world, nodes);
  // The app has a secret, so the voters must approve its definition.
  await sleep(45_000);
  await owner.stop(app, 'down');
  await sleep(5_000);
  await world.must('volume remove app1 --yes');
  expectRewind(app);
  const restore = await interrupted(world, 'backup restore app1 --from /srv/backup --yes');
  assert.deepEqual([restore.operation.state, restore.cuts.length], ['done', 2], restore.operation.error?.message);
  assert(await world.until(() => world.serves(app)));
  assert.doesNotMatch((await codesOf(world)).join(), /RESTORE_|OPERATION_|BACKUP_FAILED/);
}

/** Leaves the records with which release 0.4 had begun a restore, and restarts the agent. */
async function beginAsRelease4(machine, request, failure: string | null): Promise<void> {
  await machine.inAgent(async ({ host }) => {
    const platform = host.platformFor(backups);
    const { api, store, state, members, clock } = platform;
    const { aid: node, name } = members.self();
    const events = await Array.fromAsync(api.stream('backups.plan-restore', { node, request }));
    const { stored } = (await platform.use('backups')).plans.find(events.find(({ kind }) => kind === 'plan').id);
    const { id, key, nodes } = stored;
    const plan = { ...stored.plan, writes: undefined };
    const lastImport = (await api.call('volumes.inventory', {})).volumes[0].lastImport;
    const by = { kind: 'node', name, node, role: 'admin' };
    const job = { id, request: stored.request, key, plan, applied: [], nodes, lastImport, attempts: 1, by };
    const readers = await api.call('secrets.readers', { name: 'restores', nodes: [node] });
    state.file({ name: 'restores.json', isCache: true }).writeJson(seal('restores', JSON.stringify([job]), readers));
    await store.put('trusted/operations/app1', { id, node, request: stored.request, startedAt: clock.wall(), failure });
  });
  machine.powerCut();
  machine.powerOn();
}

export const scenarios: Record<string, Scenario> = {
  ...onEachSize('backups.scheduled-run', backUpOnSchedule),
  ...onEachSize('backups.restore', backUpAndRestore, { quick: 3 }),
  ...onEachSize('backups.single-run', backUpOnce, { quick: 1 }),

  async 'a restore from a remote target moves after each step, and imports the volumes once'(world) {
    const app = await withRemoteSchedule(world);
    const imports = new Set();
    let isOver = false;
    const noteImport = async () => {
      const inventory = await world
        .terminal()
        ?.api('volumes.inventory')
        .catch(() => undefined);
      if (inventory?.volumes[0]?.lastImport) imports.add(inventory.volumes[0].lastImport);
      return isOver;
    };
    const watching = world.until(noteImport, 900_000, 2_000);
    const { operation } = await interrupted(world, RESTORE_REMOTE, { failsOver: true });
    isOver = true;
    await watching;
    assert.deepEqual([operation.state, operation.canMove, imports.size], ['done', true, 1], operation.error?.message);
    assert(await world.until(() => world.serves(app)));
  },

  async 'a run that is the last good one does not fail after a power cut'(world) {
    await backedUp(world, 1);
    const [machine] = world.machines;
    await world.must(`backup run ${BACKUP} --on a --every 1d --system-disk`);
    await sleep(15_000);
    const { record } = Registry.prototype;
    const recorded = Promise.withResolvers();
    Registry.prototype.record = async function (...all) {
      Registry.prototype.record = record;
      recorded.resolve(await record.apply(this, all));
      await new Promise(() => undefined);
    };
    const { operation } = await machine.api('backups.run', { node: 'a', path: BACKUP });
    await recorded.promise;
    world.faults.begin([machine]);
    machine.powerCut();
    // A repeated run would fail.
    rmSync(BACKUP, { recursive: true });
    writeFileSync(BACKUP, '');
    machine.powerOn();
    await sleep(30_000);
    assert.equal((await machine.api('operations.list')).find(({ id }) => id === operation.id).state, 'done');
  },

  async 'a command follows its restore to another node (long)'(world) {
    const app = await withRemoteSchedule(world);
    const { node } = await world.terminal().api('backups.locate', { from: REMOTE });
    const [runner, other] = world.machines.toSorted((a, b) => (b.name === node.name) - (a.name === node.name));
    const restoring = world.must(RESTORE_REMOTE, other);
    await cutDuringRestore(world, runner);
    assert.match(await restoring, /restored/);
    assert(await world.until(() => world.serves(app)));
  },

  async "a restore from a dead node's disk is ended with the step that status offers (long)"(world) {
    await backedUp(world, 3);
    await world.must('backup run /srv/backup --on c --every 1d --system-disk');
    await sleep(20_000);
    void world.robonet('backup restore app1 --from /srv/backup --yes');
    await cutDuringRestore(world, world.machines[2]);
    await sleep(60_000);
    const [, step] = /robonet (backup restore app1 --cancel)/.exec((await world.robonet('status --verbose')).out);
    await world.must(step);
    assert.doesNotMatch((await codesOf(world)).join(), /RESTORE_|OPERATION_/);
  },

  async 'a whole restore on three voters needs one signature'(world) {
    const { owner, app } = await backedUp(world, 1);
    for (const line of ['volume limit app1/files 5G', 'sentinel mode observe']) await world.must(line);
    await world.must(`backup run ${BACKUP} --system-disk --on a --every 1d`);
    await printKey(world);
    const founder = await replaceMesh(world, owner);
    for (const _ of [1, 2]) {
      const machine = await world.addMachine();
      assert(await owner.join(machine));
      await world.must(`voters add ${machine.name}`);
    }
    const countVoters = () => founder.inAgent(({ node }) => node.status().nodes.filter(({ voter }) => voter).length);
    assert(await world.until(async () => (await countVoters()) === 3));
    expectRewind(app);
    const { operation } = await interrupted(world, RESTORE_ALL, { withinMs: 300_000 });
    assert.equal(operation.state, 'done', operation.error?.message);
    assert(await world.until(() => world.serves(app)));
    assert.equal((await founder.api('backups.list'))[0].schedule.ended, null);
  },

  async 'a restore that release 0.4 began finishes after the upgrade, and one that had stopped can be resumed'(world) {
    const { owner, app } = await backedUp(world, 1);
    const [machine] = world.machines;
    const request = { from: BACKUP, app: 'app1', replace: true };
    const imports = async () => (await machine.api('volumes.inventory')).volumes[0].lastImport;
    world.faults.begin([machine]);
    const before = await imports();
    expectRewind(app);
    await beginAsRelease4(machine, request, null);
    const isRestored = ({ kind, state }) => kind === 'backups.restore' && state === 'done';
    assert(await world.until(async () => (await machine.api('operations.list'))?.some(isRestored)));
    const restored = await imports();
    assert.notEqual(restored, before);
    assert.deepEqual(await machine.api('backups.restores'), []);
    assert(await world.until(() => world.serves(app)));

    await beginAsRelease4(machine, request, 'its disk is not mounted');
    await sleep(30_000);
    assert.equal(await imports(), restored);
    assert.match((await world.robonet('status')).out, /has stopped: its disk is not mounted/);
    assert(await owner.rewind(app, 'backup restore app1 --resume --yes'));
    assert.notEqual(await imports(), restored);
  },

  async 'a run while the voter is off says so, and is recorded when the voter is back'(world) {
    await Owner.setUp(world, 2, 0);
    const [a, b] = world.machines;
    await world.must('backup run /srv/backup --on b --every 1d --system-disk');
    await sleep(15_000);
    const lastRunOn = async (machine) => (await machine.api('backups.list'))[0].lastGood.at;
    const first = await lastRunOn(a);
    world.faults.begin([a, b]);
    a.powerCut();
    await sleep(60_000);
    const { code, out, err } = await world.robonet('backup run', b);
    assert.match(out + err, /not recorded in the mesh, because the voter a is offline/);
    assert.equal(code, 0, out + err);
    const second = await lastRunOn(b);
    assert(second > first);
    assert.match((await world.robonet('status --json', b)).out, /BACKUP_UNRECORDED/);
    b.powerCut();
    for (const machine of [a, b]) machine.powerOn();
    await sleep(60_000);
    assert((await lastRunOn(a)) >= second);
    assert.doesNotMatch((await codesOf(world)).join(), /BACKUP_/);
  },

  async 'a run without a schedule while the voter is off says so, and is recorded when the voter is back'(world) {
    await Owner.setUp(world, 2, 0);
    const [a, b] = world.machines;
    const run = 'backup run /srv/backup --system-disk';
    await world.must(run, b);
    const lastRunOn = async (machine) => (await machine.api('backups.list'))[0].lastGood.at;
    const first = await lastRunOn(b);
    world.faults.begin([a, b]);
    a.powerCut();
    await sleep(60_000);
    const { code, out, err } = await world.robonet(run, b);
    assert.equal(code, 0, out + err);
    assert.match(out + err, /not recorded in the mesh, because the voter a is offline/);
    assert.match((await world.robonet('status --json', b)).out, /BACKUP_UNRECORDED/);
    a.powerOn();
    await sleep(60_000);
    assert((await lastRunOn(a)) > first);
    assert.doesNotMatch((await codesOf(world)).join(), /BACKUP_/);
  },

  async 'a restore gives the date of the data of an app that later runs could not read'(world) {
    const { app } = await backedUp(world, 3, 'x-robonet: {on: [c]}\n');
    const missedAt = now();
    const end = world.faults.begin([world.machines[2]]);
    world.machines[2].powerCut();
    await sleep(120_000);
    const startedAt =
      (await world.terminal().inAgent(({ host }) => host.platformFor(backups).clock.wall())) - (now() - missedAt);
    assert.equal((await world.robonet(`backup run ${BACKUP} --system-disk`)).code, 2);
    world.machines[2].powerOn();
    end();
    await sleep(60_000);
    expectRewind(app);
    const { source } = JSON.parse(await world.must(`backup restore app1 --from ${BACKUP} --yes --json`));
    assert(source.at <= startedAt, `${source.at - startedAt} ms too late`);
  },

  async 'a slow first run is followed to its end, and the other commands say that it is under way'(world) {
    await Owner.setUp(world, 2, 1);
    const [a, b] = world.machines;
    await sleep(10_000);
    await printKey(world);
    let hasExited = false;
    // Without a key, the command may have the schedule approved, but may not start a run.
    const words = 'backup run /srv/backup --on b --every 1d --system-disk'.split(' ');
    const running = b
      .spawn()
      .run(() => runRobonet(SOCKET_PATH, words, AbortSignal.timeout(300_000), { HOME: `${SHARED_FOLDER}/guest` }))
      .finally(() => {
        hasExited = true;
      });
    const request = async () => (await a.api('status')).approvals.find(({ phase }) => phase === 'open');
    assert(await world.until(request, 20_000));
    const approving = world.must(`approve ${(await request()).id} --yes`, a);
    const { spawn } = b;
    b.spawn = (...given) => {
      b.spawn = spawn;
      return Object.assign(spawn.apply(b, given), { stalledUntil: now() + 70_000 });
    };
    await approving;
    await sleep(50_000);
    assert(!hasExited);
    for (const command of ['list', 'ls app1', 'restore app1 --yes']) {
      const { out, err } = await world.robonet(`backup ${command}`, a);
      assert.match(out + err, /under way/);
    }
    const { code, out, err } = await running;
    assert.equal(code, 0, out + err);
    assert.match(out, /is complete/);
    assert.doesNotMatch(await world.must('backup list'), /under way|never/);
  },

  async 'a schedule goes on without a quorum, and a cancelled run is not repeated'(world) {
    await backedUp(world, 3);
    const [a, b, c] = world.machines;
    const runs = async () => (await a.api('operations.list')).filter(({ kind }) => kind === 'backups.scheduled-run');
    await world.must('backup run /srv/backup --on a --every 1h --system-disk');
    await sleep(15_000);
    await a.inAgent(async ({ host }) => {
      const { api } = host.platformFor(backups);
      await api.call(
        'operations.cancel',
        (await api.call('backups.run', { node: 'a', path: '/srv/backup' })).operation,
      );
    });
    await sleep(90_000);
    assert.deepEqual(
      (await runs()).map(({ state }) => state),
      ['done', 'cancelled'],
    );

    const end = world.faults.begin([a, b, c]);
    for (const machine of [b, c]) machine.powerCut();
    await sleep(20_000);
    const { operation } = await a.api('backups.run', { node: 'a', path: '/srv/backup' });
    assert.equal((await runs()).at(-1).id, operation.id);
    for (const machine of [b, c]) machine.powerOn();
    end();
    assert(await world.until(async () => (await runs()).at(-1).state === 'done', 600_000));
  },
};
