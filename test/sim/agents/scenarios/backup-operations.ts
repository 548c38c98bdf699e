/** Backups and restores as operations: their client is killed, and their node loses power after each step. */
import assert from 'node:assert/strict';
import { backups } from '#agent/features/maintenance/backups/feature.ts';
import { seal } from '#agent/lib/secrets/envelope.ts';
import { interrupted } from '../interruption.ts';
import { now, sleep } from '../os/time.ts';
import { BACKUP } from '../owner.ts';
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

async function backUpAndRestore(world: World, nodes: number): Promise<void> {
  const { owner, app } = await backedUp(world, nodes);
  const runner = world.machines.at(-1);
  const lastGood = async () => (await runner.api('backups.list')).find(({ schedule }) => schedule !== null).lastGood.at;
  await world.must(`backup run /srv/backup --on ${runner.name} --every 1d --system-disk`);
  const first = await lastGood();
  await sleep(3_000);
  const backup = await interrupted(world, 'backup run');
  assert.deepEqual([backup.operation.state, backup.cuts], ['done', ['copying to /srv/backup']]);
  assert((await lastGood()) > first);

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
  'a backup and a restore on one node finish without their client': (world) => backUpAndRestore(world, 1),
  'a backup and a restore on two nodes finish without their client': (world) => backUpAndRestore(world, 2),
  'a backup and a restore on three voters finish without their client': (world) => backUpAndRestore(world, 3),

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
    assert(await world.until(async () => (await machine.api('operations.list'))?.[0]?.state === 'done'));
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
