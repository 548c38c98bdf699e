/** What `status` says, and whether its advice works. */
import assert from 'node:assert/strict';
import { ACCEPTED_KEYS } from '#agent/features/cluster/status/public/risks.ts';
import { status as statusFeature } from '#agent/features/cluster/status/feature.ts';
import type { App } from '../app.ts';
import { inject } from '../faults.ts';
import type { SimMachine } from '../machine.ts';
import { sleep } from '../os/time.ts';
import { Owner } from '../owner.ts';
import { checkRecovery, checkSurvival } from '../recovery-check.ts';
import { survivedBy, watchStatus } from '../status-check.ts';
import type { Scenario, World } from '../world.ts';

async function statusWithin(world: World, linesMax: number): Promise<string> {
  const { out } = await world.robonet('status');
  world.history.note(`status:\n${out}`);
  assert(out.trimEnd().split('\n').length <= linesMax, out);
  return out;
}

/** The deployments overlap and the apps rarely write, to keep the run short. */
async function household(world: World, nodes: number): Promise<Owner> {
  const owner = await Owner.setUp(world, nodes, 0);
  const apps = Array.from({ length: 20 }, () => Object.assign(world.addApp(), { intervalMs: 60_000 }));
  await Promise.all(apps.map((app, index) => sleep(index * 600).then(() => owner.deploy(app))));
  await sleep(5_000);
  return owner;
}

async function replaceDisk(world: World, machine: SimMachine): Promise<void> {
  world.faults.hasDestroyed = true;
  const off = inject(world, 'power-cut', machine, 1_000);
  machine.disk.replaceWithBlank();
  await off;
}

/** Deploys an app whose failover loses writes that it has confirmed. */
async function lossyApp(world: World): Promise<App> {
  const owner = await Owner.setUp(world, 3, 0);
  const app = Object.assign(world.addApp(), { extras: 'x-robonet: {failover: always}\n' });
  assert(await owner.deploy(app));
  await sleep(10_000);
  return app;
}

async function alertsSoFar(world: World) {
  return JSON.parse(await world.must('alerts --all --json')).alerts;
}

export const scenarios: Record<string, Scenario> = {
  async 'twenty apps on one node fit on a screen, and each risk shows until it is accepted'(world) {
    const owner = await household(world, 1);
    assert.match(await statusWithin(world, 15), /and 17 more have data and no backup[^]*20 of 20 services healthy/);
    await world.must('status accept ALERT_RECEIVER_MISSING');
    await world.must('status accept BACKUP_MISSING');
    assert.match(await statusWithin(world, 15), /no problems/);
    assert.match(await world.must('status --verbose'), /BACKUP_MISSING is accepted/);
    await owner.deploy(world.addApp());
    assert.match(await statusWithin(world, 15), / app21 has data and no backup/);
    await owner.backUp();
    assert.match(await statusWithin(world, 15), /no problems/);
    await world.must('status accept ALERT_RECEIVER_MISSING --undo');
    assert.match(await statusWithin(world, 15), /no alert receiver/);
  },

  async 'a member without a key accepts no risk without an approval, by the method or in the store'(world) {
    await Owner.setUp(world, 3, 0);
    const [, member] = world.members;
    const code = 'ALERT_RECEIVER_MISSING';
    const { request } = await member.apiWithoutKey('status.accept', { code });
    assert.match(await world.must('requests'), /wants to /);
    await member.apiWithoutKey('approvals.cancel', { request });
    const write = ({ host }) => host.platformFor(statusFeature).store.put(ACCEPTED_KEYS + code, ['alerts']);
    await assert.rejects(member.inAgent(write), /approv/);
    assert.match(await world.must('status'), /no alert receiver/);
    await world.must(`status accept ${code}`);
    assert.doesNotMatch(await world.must('status'), /no alert receiver/);
  },

  async 'a dead node under twenty apps is one entry (long)'(world) {
    const owner = await household(world, 3);
    assert.match(await statusWithin(world, 15), /and 17 more survives the failure of any one node/);
    const dead = world.apps[0].holder;
    await checkSurvival(world, owner, dead);
    const out = await statusWithin(world, 25);
    assert.equal(out.match(/^(critical|warning)/gm).length, 1, out);
    assert.match(out, new RegExp(`${dead.name} is offline.*\\s+As a result, .* moved to another node`));
    await world.must(/`robonet (volume dismiss [^`]+)`/.exec((await world.robonet('status --verbose')).out)[1]);
    assert.doesNotMatch(await statusWithin(world, 25), /failed over/);
  },

  async 'a dead node sends one alert, which names its consequences (long)'(world) {
    const owner = await Owner.setUp(world, 3, 1);
    await checkSurvival(world, owner, world.apps[0].holder);
    await sleep(130_000);
    const { alerts } = await world.terminal().api('alerts.list');
    assert.equal(alerts.map(({ rule }) => rule).join(), 'node-down');
    assert.match(alerts[0].summary, /app1: failed over, with everything that was synced.*up to \d+ seconds/);
  },

  async 'after an outage, lost changes send one alert, and are fetched'(world) {
    const { holder } = await lossyApp(world);
    const outage = inject(world, 'unplug', holder, 90_000);
    await sleep(79_000);
    assert.equal((await alertsSoFar(world)).length, 1);
    await outage;
    await sleep(60_000);
    assert.equal((await alertsSoFar(world)).map(({ rule }) => rule).join(), 'node-down');
    const out = await statusWithin(world, 25);
    assert.match(out, /^critical .*failed over[^]*robonet volume get app1/m);
    await world.must(`${/`robonet (volume get [^`]+)`/.exec(out)[1]} --dry-run`);
    assert.doesNotMatch(out, /restore/i);
    const [kept] = /\S+-unreplicated/.exec(await world.must('volume snapshots app1'));
    assert.match(await world.must(`volume restore app1 --snapshot ${kept} --dry-run`), /set aside.*since the failover/);
    const sentence = `restore app1 to the snapshot "${kept}"`;
    assert.match((await holder.api('language.plan', { sentence })).summary, /set aside.*since the failover/);
  },

  async 'after an outage too short for an alert, lost changes send their own'(world) {
    const { holder } = await lossyApp(world);
    await inject(world, 'unplug', holder, 35_000);
    await sleep(50_000);
    assert.equal((await alertsSoFar(world)).map(({ rule }) => rule).join(), 'volume-changes-lost');
  },

  async 'after an outage of a disk, its one alert has named the loss, which an idle app withdraws'(world) {
    await Owner.setUp(world, 3, 2);
    const [{ holder }, idle] = world.apps;
    await world.must(`volume move app2 --to ${holder.name}`);
    idle.intervalMs = Infinity;
    await sleep(15_000);
    await inject(world, 'disk-hung', holder, 95_000);
    await sleep(50_000);
    assert.doesNotMatch(await statusWithin(world, 25), /app2.* failed over/);
    // The apps also stay away from the address of the node whose disk has failed.
    const [ofAddress, ...alerts] = await alertsSoFar(world);
    assert.equal(ofAddress.rule, 'service-address-changed');
    assert.equal(alerts.map(({ rule }) => rule).join(), 'volume-unavailable');
    assert.match(alerts[0].summary, /app1.*: failed over/);
  },

  async 'after an outage, a standby that catches up is a notice until it is overdue'(world) {
    await Owner.setUp(world, 3, 1);
    const standby = world.members.findLast((each) => each !== world.apps[0].holder);
    await inject(world, 'unplug', standby, 70_000);
    standby.callFaults.add((name) => (/\.(receive|writeLog)$/.test(name) ? sleep(600_000) : undefined));
    await sleep(30_000);
    assert.match(await statusWithin(world, 25), /^notice .*app1.* is catching up/m);
    await sleep(300_000);
    assert.match(await statusWithin(world, 25), /^critical .*app1.* is behind/m);
  },

  async 'an app does not survive its node while only that node connects the others'(world) {
    await Owner.setUp(world, 3, 1);
    const [app] = world.apps;
    const others = world.members.filter((each) => each !== app.holder);
    world.network.cuts.add((from, to) => others.includes(from) && others.includes(to));
    await sleep(50_000);
    for (const machine of world.members)
      assert(!(await survivedBy(app, machine)).includes(app.holder.name), machine.name);
  },

  async 'an app whose disk is full, hung or missing is not healthy'(world) {
    const owner = await Owner.setUp(world, 1, 2);
    void watchStatus(world);
    for (const kind of ['disk-full', 'disk-hung', 'disk-missing'] as const) {
      const fault = inject(world, kind, world.machines[0], 70_000);
      await sleep(60_000);
      assert.match(await statusWithin(world, 25), /^critical [^]*0 of 2 services healthy/m);
      await fault;
      await checkRecovery(world, owner);
    }
  },

  async 'an app whose device is gone is not healthy'(world) {
    const owner = await Owner.setUp(world, 1, 0);
    const { hostFolders } = world.machines[0].workloads;
    const app = world.addApp();
    const compose = app.nextCompose('good').replace('    depends_on', "    devices: ['/dev/ttyUSB0']\n$&");
    app.nextCompose = () => compose;
    hostFolders.set('/dev/ttyUSB0', new Uint8Array());
    await owner.deploy(app);
    hostFolders.clear();
    await sleep(15_000);
    assert.match(await statusWithin(world, 25), /ttyUSB0 is missing[^]*0 of 1 service healthy/);
  },

  async 'an app whose checks stop returning is not healthy'(world) {
    await Owner.setUp(world, 1, 1);
    world.machines[0].callFaults.add((name) => (name.endsWith('.inspect') ? new Promise(() => undefined) : undefined));
    await sleep(55_000);
    assert.match(await statusWithin(world, 25), /^warning .*app1[^]*0 of 1 service healthy/m);
  },

  async 'its advice replaces the only voter of two nodes, and prefers the copy to the backup'(world) {
    const owner = await Owner.setUp(world, 2, 1);
    await owner.backUp();
    await sleep(10_000);
    await checkSurvival(world, owner, world.machines[0]);
    await statusWithin(world, 25);
    await checkRecovery(world, owner);
  },

  async 'its advice restores the backup when no copy is left'(world) {
    const owner = await Owner.setUp(world, 1, 2);
    await owner.backUp();
    await replaceDisk(world, world.machines[0]);
    await checkRecovery(world, owner);
  },
};
