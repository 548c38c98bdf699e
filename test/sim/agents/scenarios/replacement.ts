/** A board returns with a new card. The checks of data notice an empty volume, a missing password and any lost write. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { stageFacts } from '#test/kit/stage-facts.ts';
import { archiveOf } from '../fakes/volume-archives.ts';
import { sleep } from '../os/time.ts';
import { BACKUP, Owner } from '../owner.ts';
import type { Scenario } from '../world.ts';

const nodeNamed = async (world, name) =>
  (await world.machines[0].api('status')).nodes.find((node) => node.name === name);

/** Returns the command that `status` offers. */
async function offer(world) {
  const find = async () =>
    (await world.machines[0].api('status.checked')).problems.find(({ code }) => code === 'BOARD_REFLASHED');
  assert(await world.until(find, 30_000, 2_000), 'status offers no replacement');
  return `${(await find()).remedies[0].command.replace('robonet ', '')} --yes`;
}

async function askToJoin(world, machine) {
  await world.until(() => machine.agent !== undefined);
  const peers = [`${world.machines[0].address}:7411`];
  await machine.inAgent(({ node }) => node.join({ mode: 'request', mesh: null, expect: null, peers }));
}

async function reflash(world, machine, whileOff = () => undefined) {
  world.faults.begin([machine]);
  world.faults.hasDestroyed = true;
  machine.powerCut();
  machine.flashCard();
  whileOff();
  await sleep(25_000);
  machine.powerOn();
  await askToJoin(world, machine);
  return offer(world);
}

/** Two nodes, with the app on the second. A host path also ties it to that node. */
async function appOnSecond(world, extras, hostPath?) {
  const owner = await Owner.setUp(world, 2, 0);
  const [, machine] = world.machines;
  const app = world.addApp();
  app.extras = extras;
  if (hostPath !== undefined) {
    const compose = app.nextCompose.bind(app);
    app.nextCompose = (behaviour) => compose(behaviour).replace("'files:/data'", `$&, ${hostPath}:/media`);
    machine.workloads.hostFolders.set(hostPath, await archiveOf(new Map([['film', 'kept']])));
  }
  assert(await owner.deploy(app));
  await sleep(2_000);
  return { owner, app, machine };
}

async function assertServes(world, app, machine) {
  assert(await world.until(() => world.serves(app) && app.holder === machine, 60_000), 'the app has not returned');
  const { problems } = await world.machines[0].api('status.checked');
  assert.deepEqual(
    problems.filter(({ code }) => ['BOARD_REFLASHED', 'VOLUME_FOUND'].includes(code)),
    [],
  );
}

export const scenarios: Record<string, Scenario> = {
  async 'one confirmation returns the name, the labels, the vote and an app that failed over'(world) {
    await Owner.setUp(world, 3, 1);
    const [app] = world.apps;
    const [, machine] = world.machines;
    for (const line of ['volume move app1 --to b', 'node rename b attic', 'node label attic room=attic'])
      await world.must(line);
    await sleep(8_000);
    const { aid } = await nodeNamed(world, 'attic');
    const line = await reflash(world, machine);
    assert.match(await world.must(`${line} --dry-run`), /move app1 back/);
    assert.match((await world.robonet(line.replace(' --yes', ''))).err, /needs confirmation/);
    assert.equal((await nodeNamed(world, 'attic')).aid, aid);
    assert.equal(await nodeNamed(world, 'b'), undefined);
    await world.must(line);
    await assertServes(world, app, machine);
    assert(await world.until(async () => (await nodeNamed(world, 'attic')).voter));
    assert.deepEqual((await nodeNamed(world, 'attic')).capabilities.labels, { room: 'attic' });
  },

  async 'an app that could not fail over returns from its standby'(world) {
    const { app, machine } = await appOnSecond(world, '');
    await world.must('volume move app1 --to b');
    await sleep(8_000);
    await world.must(await reflash(world, machine));
    await assertServes(world, app, machine);
  },

  async 'a pinned app returns from the backup, with its password'(world) {
    const { owner, app, machine } = await appOnSecond(world, 'x-robonet: {on: b}\n');
    assert(await owner.backUp());
    const line = await reflash(world, machine);
    assert.match(await world.must(`${line} --dry-run`), /from the backup.*passwords were only on the old card/);
    assert(await owner.rewind(app, line, owner.backups.get(app)));
    await assertServes(world, app, machine);
    assert(await owner.deploy(app));
  },

  async 'a pinned app waits for its own disk, which is newer than the backup'(world) {
    const { owner, app, machine } = await appOnSecond(world, 'x-robonet: {on: b}\n');
    assert(await owner.changeDisk(machine));
    assert(await owner.backUp());
    await sleep(10_000);
    const line = await reflash(world, machine, () => machine.drives.unplug('/dev/sda'));
    assert.match((await world.robonet(line)).err, /Not restored: app1: its newest data is on the data disk/);
    machine.drives.plugIn('/dev/sda');
    await world.must(await offer(world));
    await assertServes(world, app, machine);
    assert.deepEqual(app.lost, []);
  },

  async 'an app waits for its host path, and needs no backup for its password'(world) {
    const { owner, app, machine } = await appOnSecond(world, '', '/mnt/films');
    assert(await owner.changeDisk(machine));
    await sleep(6_000);
    assert.match((await world.robonet(await reflash(world, machine))).err, /Not restored: app1: b lacks .mnt.films/);
    machine.workloads.hostFolders.set('/mnt/films', await archiveOf(new Map([['film', 'kept']])));
    await world.must(await offer(world));
    await assertServes(world, app, machine);
  },

  async 'a host path on the card returns from the backup'(world) {
    const { owner, app, machine } = await appOnSecond(world, '', '/srv/films');
    await world.must(`backup run ${BACKUP} --system-disk --include host-paths`);
    assert(await owner.rewind(app, await reflash(world, machine)));
    await assertServes(world, app, machine);
    assert(machine.workloads.hostFolders.get('/srv/films').includes('kept'));
  },

  async 'a machine with the same MAC address does not displace one that runs'(world) {
    await Owner.setUp(world, 2, 0);
    const twin = await world.addMachine();
    twin.powerCut();
    stageFacts(join(twin.root, 'facts'), { '/sys/class/net/eth0/address': 'dc:a6:32:00:00:12\n' });
    twin.powerOn();
    await askToJoin(world, twin);
    await sleep(3_000);
    const line = `node restore ${(await twin.api('status')).self.fingerprint} --yes`;
    assert.match((await world.robonet(line)).err, /not known as the board of an offline node/);
    world.machines[1].killAgent();
    await sleep(20_000);
    assert.match((await world.robonet(line)).err, /b may still be running/);
    assert.equal(await nodeNamed(world, 'c'), undefined);
  },
};
