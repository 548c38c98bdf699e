/** Only a standby with everything that the app has synced takes over by itself. */
import assert from 'node:assert/strict';
import { VOLUME_LIMITS } from '#agent/features/deploy/volumes/public/limits.ts';
import { editActions } from '#agent/features/interfaces/ui/apps/edits.ts';
import { inject } from '../faults.ts';
import { solve } from '../first-remedy.ts';
import { now, sleep } from '../os/time.ts';
import { Owner } from '../owner.ts';
import { press } from '../page.ts';
import type { Scenario } from '../world.ts';

/** An app that syncs each of its writes. */
async function savingApp(world, nodes = 3, intervalMs = 2_000) {
  const owner = await Owner.setUp(world, nodes, 1);
  const [app] = world.apps;
  Object.assign(app, { intervalMs, syncIntervalMs: 0 });
  await sleep(6_000);
  const { holder } = app;
  return { owner, app, holder, standbys: world.machines.filter((machine) => machine !== holder) };
}

const viewOf = async (machine) => (await machine.api('volumes.list', {}))[0];
const completeOn = async (machine) =>
  (await viewOf(machine)).copies.flatMap(({ node, isComplete }) => (isComplete ? [node] : []));
const untilComplete = async (world, machine, count, withinMs) =>
  assert(await world.until(async () => (await completeOn(machine)).length === count, withinMs, 1_000));
const longestSyncMs = (app) => Math.max(...app.syncs.map(({ tookMs }) => tookMs));
const statusOn = async (world, machine) =>
  (await world.robonet('status --verbose', machine)).out.replaceAll(/\s+/g, ' ');

/** Resolves with whether a sync returns within this time. */
const syncsWithin = (machine, app, ms) =>
  Promise.race([
    new Promise((done) => machine.workloads.gates.sync(app.name, () => done(true))),
    sleep(ms).then(() => false),
  ]);

/** The app must wait for its node, and then have all its writes. */
async function expectWait(world, app) {
  const { holder } = app;
  const outage = inject(world, 'power-cut', holder, 60_000);
  await sleep(55_000);
  assert(!world.serves(app));
  const status = await statusOn(world, world.terminal());
  await outage;
  assert(await world.until(() => world.serves(app)));
  assert.deepEqual([app.holder.name, app.lost.length], [holder.name, 0]);
  return status;
}

export const scenarios: Record<string, Scenario> = {
  async 'of two standbys, the one that missed a sync does not take over'(world) {
    const { app, holder, standbys } = await savingApp(world);
    const [behind, current] = standbys;
    behind.disk.setHung(true);
    await sleep(12_000);
    void inject(world, 'power-cut', holder, 70_000);
    void inject(world, 'disk-missing', current, 60_000);
    behind.disk.setHung(false);
    await sleep(55_000);
    assert(!world.serves(app));
    assert(await world.until(() => world.serves(app)));
    assert(app.holder !== behind);
  },

  async 'a power cut loses nothing that was synced, and the app fails over'(world) {
    const { app, holder } = await savingApp(world, 3, 1_000);
    await sleep(1_300);
    void inject(world, 'power-cut', holder, 600_000);
    assert(await world.until(() => app.holder !== holder, 25_000));
    await sleep(2_000);
  },

  async 'on cards too, the change that completes a commit after its last sync is sent at once'(world) {
    world.hasCard = () => true;
    const { app, holder } = await savingApp(world, 3, Infinity);
    const folderOn = (machine) =>
      machine
        .programs(app.name)
        .find(({ context }) => context.container === 'db')
        .context.volumes.get('/data');
    // Each commit takes two rounds, and together they use a whole burst.
    for (let commit = 0; commit < VOLUME_LIMITS.syncBurst / 2; commit += 1) {
      folderOn(holder).write('journal', 'the earlier page');
      await new Promise((done) => holder.workloads.gates.sync(app.name, done));
      await sleep(30);
      folderOn(holder).remove('journal');
      await sleep(400);
    }
    void inject(world, 'power-cut', holder, 600_000);
    assert(await world.until(() => app.holder !== holder, 25_000));
    assert.equal(folderOn(app.holder).read('journal'), undefined);
    await sleep(10_000);
    assert.match(
      await statusOn(world, app.holder),
      /As after a power cut, the last changes that app1 made on . may be lost/,
    );
  },

  async 'of two complete standbys, the one without a card takes over'(world) {
    const { app, holder, standbys } = await savingApp(world, 3, 5_000);
    const [card, ssd] = standbys;
    await world.must(`config set volumes.disk card --node ${card.name} --yes`);
    await sleep(8_000);
    assert.equal((await completeOn(holder)).length, 2);
    void inject(world, 'power-cut', holder, 600_000);
    assert(await world.until(() => app.holder !== holder, 25_000));
    assert(app.holder === ssd);
  },

  async 'a holder without its cable confirms nothing'(world) {
    const { app, holder } = await savingApp(world);
    void inject(world, 'unplug', holder, 40_000);
    assert(await world.until(() => app.holder !== holder, 25_000));
    assert(app.lost.length > 0);
    await sleep(45_000);
    await world.data.checkStated(app, app.holder, app.lost);
  },

  async 'a slow standby delays one sync, and is complete again after a steady minute'(world) {
    const { app, holder, standbys } = await savingApp(world);
    const [slow, quick] = standbys;
    await inject(world, 'disk-hung', slow, 20_000);
    assert.deepEqual(await completeOn(holder), [quick.name]);
    assert(longestSyncMs(app) < 4_500 && app.syncs.filter(({ tookMs }) => tookMs > 1_000).length <= 2);
    await sleep(30_000);
    assert.deepEqual(await completeOn(holder), [quick.name]);
    await untilComplete(world, holder, 2, 30_000);
  },

  async 'syncs return while a standby is off, and the other takes over once it is back'(world) {
    const { app, holder, standbys } = await savingApp(world);
    await inject(world, 'power-cut', standbys[0], 20_000);
    assert(longestSyncMs(app) < 7_000 && app.syncs.at(-1).at > now() - 3_000);
    await untilComplete(world, holder, 1, 30_000);
    void inject(world, 'power-cut', holder, 600_000);
    assert(await world.until(() => app.holder === standbys[1], 30_000));
  },

  async 'calls that wait together share a snapshot, and a sync without a change needs none'(world) {
    const { app, holder } = await savingApp(world, 3, Infinity);
    const sequence = () =>
      Math.max(
        ...holder.disk.stored(app.name).flatMap(({ kind, name }) => (kind === 'snapshot' ? [+name.split('-')[1]] : [])),
      );
    const syncTogether = (count) =>
      Promise.all(
        Array.from({ length: count }, () => new Promise((done) => holder.workloads.gates.sync(app.name, done))),
      );
    const before = sequence();
    const startedAt = now();
    for (let round = 0; round < 40; round += 1) await syncTogether(1);
    assert(now() - startedAt < 500, `${now() - startedAt} ms`);
    assert.equal(sequence(), before);
    holder.programs(app.name)[0].context.volumes.get('/data').write('note', 'text');
    await syncTogether(40);
    assert.equal(sequence(), before + 1);
    assert.equal((await completeOn(holder)).length, 2);
  },

  async 'an import empties the list, so the app waits for its node, and says why'(world) {
    const { app, holder } = await savingApp(world, 3, 0);
    await untilComplete(world, holder, 0, 10_000);
    await sleep(4_000);
    assert.equal(app.syncs.at(-1).tookMs, 0);
    assert.match(await statusOn(world, holder), /app1 .*has just saved more often .*`failover: always`/);
    const status = await expectWait(world, app);
    assert.match(status, /no other node is known to have everything that it has saved.*node take-over a/);
    assert.match(status, /may lack the last saved changes/);
    app.intervalMs = 5_000;
    await untilComplete(world, holder, 2, 90_000);
  },

  async 'the owner goes on without the node, and is told the loss first'(world) {
    const { app, holder } = await savingApp(world, 3, 0);
    await untilComplete(world, holder, 0, 10_000);
    void inject(world, 'power-cut', holder, 600_000);
    await sleep(30_000);
    const { out, err } = await world.robonet(`node take-over ${holder.name} --dry-run`);
    assert.match(out + err, /app1.*(?:lost|loses|lacks)/s);
    await world.must(`node take-over ${holder.name} --yes`);
    assert(await world.until(() => app.holder !== holder, 30_000));
    await sleep(2_000);
  },

  async 'an app that usually outruns its cards is named beforehand (long)'(world) {
    world.hasCard = () => true;
    const { app, holder } = await savingApp(world, 3, 5_000);
    await sleep(20 * 60_000);
    assert.match(await statusOn(world, holder), /app1 .*usually writes more often .* an SSD/);
    await expectWait(world, app);
  },

  async 'a change that is not synced reaches a card within 30 s'(world) {
    world.hasCard = () => true;
    await Owner.setUp(world, 3, 3);
    const [app] = world.apps;
    const { holder } = app;
    await sleep(95_000);
    assert((await viewOf(holder)).windowMs >= 20_000);
    for (let second = 0; second < 25; second += 1, await sleep(1_000))
      assert((await viewOf(holder)).copies.every(({ ageMs, isComplete }) => isComplete && ageMs < 17_000));
    void inject(world, 'unplug', holder, 600_000);
    assert(await world.until(() => app.holder !== holder, 30_000));
    await sleep(2_000);
  },

  async 'with `failover: always`, chosen on the page, syncs pass and the app fails over'(world) {
    const { app, holder } = await savingApp(world, 3, 0);
    const starts = app.starts.length;
    const button = async (api) => {
      const [view] = await api.call('services.list', { name: app.name });
      return editActions(api, view, null).find(({ label }) => label === 'Failover');
    };
    await press(world, button, { failover: 'always' });
    app.extras = 'x-robonet: {failover: always}\n';
    await sleep(6_000);
    assert.deepEqual([app.starts.length, app.syncs.at(-1).tookMs], [starts, 0]);
    assert.match(await statusOn(world, holder), /app1.* survives/);
    void inject(world, 'power-cut', holder, 600_000);
    assert(await world.until(() => app.holder !== holder, 25_000));
  },

  async 'syncs pass while the agent restarts, and wait while it has crashed'(world) {
    const { app, holder } = await savingApp(world);
    await inject(world, 'agent-restart', holder, 80_000);
    assert(longestSyncMs(app) < 1_000 && app.syncs.at(-1).at > now() - 3_000);
    await sleep(8_000);
    assert.equal((await completeOn(holder)).length, 2);
    const crashedAt = now();
    await inject(world, 'agent-crash', holder, 8_000);
    assert(app.syncs.at(-1).at <= crashedAt);
    assert(await world.until(() => app.syncs.at(-1).at > crashedAt, 10_000));
    void inject(world, 'power-cut', holder, 600_000);
    await sleep(40_000);
  },

  async 'an agent that hangs loses no change that is older than 30 s'(world) {
    const { app, holder } = await savingApp(world);
    app.syncIntervalMs = Infinity;
    void inject(world, 'agent-stall', holder, 120_000);
    assert(await world.until(() => app.holder !== holder, 50_000));
    await sleep(2_000);
  },

  async 'an app that bypasses the gate has no complete standby'(world) {
    const { app, holder } = await savingApp(world);
    await new Promise((done) => holder.workloads.gates.bypass(app.name, done));
    assert.deepEqual(await completeOn(holder), []);
    assert.match(await statusOn(world, holder), /app1 .*O_SYNC/);
    await expectWait(world, app);
  },

  async 'an app that does nothing but sync without a change stops waiting'(world) {
    const { app, holder } = await savingApp(world, 3, Infinity);
    const { gates } = holder.workloads;
    const startedAt = now();
    while (gates.state(app.name).isHolding && now() - startedAt < 30_000)
      await new Promise((done) => gates.sync(app.name, done));
    assert.deepEqual(await completeOn(holder), []);
  },

  async 'an app can save at its stop when all nodes shut down together'(world) {
    const { app, holder, standbys } = await savingApp(world, 3, Infinity);
    let hasSaved = false;
    const save = async () => {
      await sleep(3_000);
      holder.programs(app.name)[0].context.volumes.get('/data').write('state', 'saved');
      hasSaved = await syncsWithin(holder, app, 7_000);
    };
    await Promise.all([holder.shutDown(save), ...standbys.map((machine) => machine.shutDown())]);
    assert(hasSaved);
    for (const machine of world.machines) machine.powerOn();
    assert(await world.until(() => world.serves(app)));
    assert.equal(app.holder.programs(app.name)[0].context.volumes.get('/data').read('state'), 'saved');
  },

  async 'a stopping app waits for no slow standby'(world) {
    const { app, holder, standbys } = await savingApp(world, 3, Infinity);
    void inject(world, 'disk-hung', standbys[0], 10_000);
    holder.workloads.gates.stopping.add(app.name);
    holder.programs(app.name)[0].context.volumes.get('/data').write('state', 'saved');
    assert(await syncsWithin(holder, app, 1_500));
    assert.deepEqual(await completeOn(holder), [standbys[1].name]);
  },

  async 'an app whose files beside a mounted one cannot be stored stays through a power cut, a reboot and a move'(
    world,
  ) {
    const { app, holder, standbys } = await savingApp(world);
    await new Promise((done) => holder.workloads.gates.syncBeside(app.name, done));
    assert.match(await statusOn(world, holder), /app1 .*beside a mounted file.* Mount the folder/);
    const starts = app.starts.length;
    const { err } = await world.robonet(`volume move ${app.name} --to ${standbys[0].name}`);
    assert.match(err, /a move would leave them behind/);
    await sleep(20_000);
    assert.equal(app.starts.length, starts);
    await holder.shutDown();
    await sleep(20_000);
    holder.powerOn();
    assert(await world.until(() => world.serves(app)));
    assert(app.holder === holder);
    await expectWait(world, app);
  },

  async '`status` has a notice for an app that saves beside a mounted file'(world) {
    const { app, holder } = await savingApp(world);
    await new Promise((done) => holder.workloads.gates.syncBeside(app.name, done));
    await sleep(10_000);
    assert.match(await statusOn(world, holder), /app1 cannot fail over, because it saves files beside/);
  },

  async 'an app with files beside a mounted one moves only if its stop has stored them'(world) {
    const { app, holder, standbys } = await savingApp(world);
    holder.workloads.gates.storing.set(app.name, 'fails');
    await new Promise((done) => holder.workloads.gates.syncBeside(app.name, done));
    const { err } = await world.robonet(`volume move ${app.name} --to ${standbys[0].name}`);
    assert.match(err, /a move would leave them behind/);
    assert(await world.until(() => world.serves(app)));
    assert(app.holder === holder);
    holder.workloads.gates.storing.set(app.name, 'succeeds');
    await world.must(`volume move ${app.name} --to ${standbys[0].name}`);
    assert(await world.until(() => world.serves(app) && app.holder === standbys[0]));
  },

  async 'an app on two nodes has no filter'(world) {
    const { app, holder } = await savingApp(world, 2);
    assert.deepEqual(holder.workloads.gates.state(app.name).gap, { cause: 'started-ungated' });
    assert.doesNotMatch(await statusOn(world, holder), /restart/);
  },

  async 'the change that allows a failover restarts an app that has no filter'(world) {
    const { app, holder } = await savingApp(world);
    const choose = (failover) => world.must(`service update ${app.name} --failover ${failover} --yes`);
    await choose('manual');
    await world.must(`app restart ${app.name} --yes`);
    assert.deepEqual(holder.workloads.gates.state(app.name).gap, { cause: 'started-ungated' });
    await choose('automatic');
    await untilComplete(world, holder, 2, 90_000);
  },

  async '`status` offers the restart of an app that has no filter'(world) {
    const { app, holder } = await savingApp(world);
    holder.workloads.gates.setGap(app.name, 'started-ungated');
    await sleep(10_000);
    assert.match(
      await statusOn(world, holder),
      /cannot fail over until it has restarted once.*robonet app restart app1/,
    );
    await solve(world, 'VOLUME_RESTART_NEEDED');
  },

  async 'a former holder with files beside a mounted one does not withdraw the stated loss'(world) {
    const { app, holder } = await savingApp(world, 3, Infinity);
    const outage = inject(world, 'power-cut', holder, 40_000);
    assert(await world.until(() => app.holder !== holder, 25_000));
    holder.workloads.gates.withFilesBeside.add(app.name);
    await outage;
    await sleep(30_000);
    assert.notEqual((await viewOf(holder)).loss, null);
  },

  async 'a holder without its cable says within seconds that saves are waiting'(world) {
    const { holder } = await savingApp(world);
    void inject(world, 'unplug', holder, 40_000);
    await sleep(6_000);
    assert.match(await statusOn(world, holder), /saves .*are waiting, because . has lost its quorum/);
    await sleep(60_000);
  },

  async 'the standbys are complete again only with what an update has written'(world) {
    const { owner, app, holder } = await savingApp(world, 3, Infinity);
    const deployed = owner.deploy(app);
    assert(await world.until(() => app.starts.length > 2, 30_000, 20));
    await sleep(200);
    app.starts.at(-1).context.volumes.get('/data').write('migrated', 'yes');
    await new Promise((done) => holder.workloads.gates.sync(app.name, done));
    assert(await world.until(() => app.release === 2, 30_000, 20));
    void inject(world, 'power-cut', holder, 40_000);
    await deployed;
    await sleep(5_000);
    assert(await world.until(() => world.serves(app)));
    const web = app.holder.programs(app.name).find(({ context }) => context.container === 'web');
    assert.equal(web.context.volumes.get('/data').read('migrated'), 'yes');
  },
};
