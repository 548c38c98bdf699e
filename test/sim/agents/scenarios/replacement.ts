/** A board returns with a new card. The checks of data notice an empty volume, a missing password and any lost write. */
import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { deployAction } from '#agent/features/deploy/services/public/panel-parts.ts';
import { seal } from '#agent/lib/secrets/envelope.ts';
import { restoreAction } from '#agent/features/interfaces/ui/panels/node-actions.ts';
import { pasteAction } from '#agent/features/interfaces/ui/apps/changes.ts';
import { stageFacts } from '#test/kit/stage-facts.ts';
import { archiveOf } from '../fakes/volume-archives.ts';
import { solve } from '../first-remedy.ts';
import { GlobalApp } from '../global-app.ts';
import { SHARED_FOLDER } from '../os/files.ts';
import { now, sleep } from '../os/time.ts';
import { BACKUP, Owner } from '../owner.ts';
import { press } from '../page.ts';
import type { Scenario } from '../world.ts';
import { printKey } from './restore-operation.ts';

const PINNED = 'x-robonet: {on: b}\n';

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

export async function reflash(world, machine, whileOff = () => undefined) {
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

export async function assertServes(world, app, machine) {
  assert(await world.until(() => world.serves(app) && app.holder === machine, 60_000), 'the app has not returned');
  const { problems } = await world.machines[0].api('status.checked');
  assert.deepEqual(
    problems.filter(({ code }) => ['BOARD_REFLASHED', 'VOLUME_FOUND'].includes(code)),
    [],
  );
}

async function withGlobalApp(world) {
  const owner = await Owner.setUp(world, 2, 0);
  const [, machine] = world.machines;
  const app = new GlobalApp(world);
  assert.equal((await app.deploy()).code, 0);
  await sleep(2_000);
  const saved = app.dataOn(machine);
  assert.notEqual(saved, '');
  await world.must(`backup run ${BACKUP} --system-disk`);
  app.restoring.add(machine);
  return { owner, app, machine, saved };
}

async function assertContinues(world, app, machine, data, sets) {
  assert(await world.until(() => app.releases() === '1,1', 60_000), 'the app has not returned');
  assert(app.dataOn(machine).startsWith(data), app.dataOn(machine));
  const [a] = world.machines;
  assert.deepEqual(
    (await a.api('volumes.list', {})).map(({ service }) => service),
    sets,
  );
  const isQuiet = async () => (await a.api('status.checked')).problems.every(({ code }) => !code.startsWith('VOLUME_'));
  assert(await world.until(isQuiet, 30_000, 3_000), 'a volume is still reported');
}

/** The app's data is back, and its password was only on the card. */
async function withoutPassword(world) {
  const { owner, app, machine } = await appOnSecond(world, PINNED);
  assert(await owner.changeDisk(machine));
  await sleep(6_000);
  assert.match((await world.robonet(await reflash(world, machine))).err, /enter them again/);
  await world.must(`backup run ${BACKUP} --system-disk`);
  return { app, machine };
}

export const scenarios: Record<string, Scenario> = {
  async 'what was set up in the terminal of a replaced node keeps running'(world) {
    await Owner.setUp(world, 3, 0);
    const [a, b, c] = world.machines;
    const spec = { command: ['serve'], on: ['a'], grant: { write: ['/srv/probe'] } };
    const { request } = await b.apiWithoutKey('services.apply', { name: 'probe', spec });
    await sleep(2_000);
    await world.must(`approve ${request} --yes`, c);
    assert(await world.until(() => a.programs('probe').length === 1));
    const { code, err } = await world.robonet(await reflash(world, b), a);
    assert.equal(code, 0, err);
    await sleep(15_000);
    assert.equal(a.programs('probe').length, 1);
    assert.match(err, /keep service probe running/);
  },

  async 'the re-flashed board itself can plan its restoration'(world) {
    await Owner.setUp(world, 2, 0);
    const [, machine] = world.machines;
    await reflash(world, machine);
    const { fingerprint } = (await machine.api('status')).self;
    await world.must(`approve ${fingerprint}`);
    assert(await world.until(async () => (await machine.api('status')).state === 'member'));
    await sleep(30_000);
    assert.match(await world.must(`node restore ${fingerprint} --dry-run`, machine), /close the former identity of b/);
  },

  async 'one confirmation returns the name, the labels, the vote and an app that failed over'(world) {
    await Owner.setUp(world, 3, 1);
    const [app] = world.apps;
    const [, machine] = world.machines;
    for (const line of ['volume move app1 --to b', 'node rename b attic', 'node label attic room=attic'])
      await world.must(line);
    await sleep(8_000);
    const { aid } = await nodeNamed(world, 'attic');
    const line = await reflash(world, machine);
    const { problems } = await world.machines[0].api('status.checked');
    assert.match(problems.find(({ code }) => code === 'NODE_DOWN').remedies[0].command, /node restore/);
    assert.match(await world.must(`${line} --dry-run`), /move app1 back/);
    assert.match((await world.robonet(line.replace(' --yes', ''))).err, /Nothing was changed.*add --yes/s);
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
    const { owner, app, machine } = await appOnSecond(world, PINNED);
    assert(await owner.backUp());
    const line = await reflash(world, machine);
    assert.match(await world.must(`${line} --dry-run`), /from the backup.*passwords were only on the old card/);
    assert(await owner.rewind(app, line, owner.backups.get(app)));
    await assertServes(world, app, machine);
    assert(await owner.deploy(app));
  },

  async 'only a confirmed node keeps the password of a pinned app, which then needs no backup'(world) {
    const { owner, app, machine } = await appOnSecond(world, PINNED);
    const secret = async () => (await machine.api('secrets.list')).find(({ name }) => name.startsWith('app.app1.'));
    assert(await owner.changeDisk(machine));
    await sleep(12_000);
    assert.deepEqual([(await secret()).nodes, (await secret()).sharedWith], [['b'], undefined]);
    await world.must('node confirm a');
    assert(await world.until(async () => (await secret()).sharedWith?.[0] === 'a', 20_000));
    assert(await owner.deploy(app));
    assert.deepEqual((await secret()).nodes, ['a', 'b']);
    await world.must(await reflash(world, machine));
    await assertServes(world, app, machine);
    await world.must(`app export app1 ${SHARED_FOLDER}/exported`);
  },

  async "the page returns an app from the board's backup disk with the recovery key, and the schedule follows (long)"(
    world,
  ) {
    const { app, machine } = await appOnSecond(world, PINNED);
    const [a] = world.machines;
    const disk = machine.drives.plugIn();
    await sleep(6_000);
    const input = { disk, erase: (await machine.api('disks.list')).disks[0].id };
    const { request } = await a.api('approvals.request', { name: 'disks.mount', input, nodes: ['b'] });
    await world.robonet(`approve ${request} --yes`);
    await sleep(5_000);
    await world.must('backup run /mnt/robonet-00000001/backup --on b --every 1d --system-disk');
    const key = await printKey(world);
    await reflash(world, machine, () => {
      rmSync(join(machine.root, '/mnt/robonet-00000001'));
      delete machine.drives.contents.get(disk).mountPoint;
    });
    const { aid } = (await machine.api('status')).self;
    const startedAt = (await a.api('backups.list'))[0].lastGood.at;
    app.rewinds.add({ notBefore: -Infinity, notAfter: now(), askedAt: now(), isConfirmed: false });
    const first = await press(world, (api) => restoreAction(api, aid), {});
    assert.equal(first.fields[0].name, 'key');
    assert.match(first.steps, /continue the backup/);
    assert.match(first.message, /^Not restored: the passwords of app1(?!.*Not restored)/);
    assert(await world.until(async () => (await a.api('backups.list'))[0].lastGood.at > startedAt, 60_000, 2_000));
    assert.deepEqual(
      (await a.api('backups.list')).map(({ schedule }) => schedule.ended),
      [null],
    );
    await offer(world);
    assert.match((await press(world, (api) => restoreAction(api, aid), { key })).message, /has its place back/);
    await assertServes(world, app, machine);
  },

  async 'a lost password can be typed again'(world) {
    const { app, machine } = await withoutPassword(world);
    const edit = (variables) => {
      const request = { name: app.name, target: { kind: 'edit', variables } };
      return press(world, (api) => deployAction(api, request.name, request.target, {}), {});
    };
    await assert.rejects(edit({}), /were lost/);
    assert.match((await edit({ PASSWORD: app.password })).steps, /Only b can read/);
    await assertServes(world, app, machine);
  },

  async 'an app can be pasted again only while its password is lost'(world) {
    const { app, machine } = await withoutPassword(world);
    const values = {
      'app name': app.name,
      'compose.yaml': app.nextCompose('good'),
      '.env': `PASSWORD=${app.password}`,
    };
    await press(world, pasteAction, values);
    await assertServes(world, app, machine);
    await assert.rejects(press(world, pasteAction, values), /already installed/);
  },

  async 'an app that failed over is offered the old copy, and a lost certificate authority is no failure'(world) {
    const owner = await Owner.setUp(world, 3, 1);
    const [a, machine] = world.machines;
    assert(await owner.changeDisk(machine));
    await world.must('volume move app1 --to b');
    const name = 'https.local';
    const envelope = seal(name, 'key', await a.api('secrets.readers', { name, nodes: ['b'] }));
    await world.robonet(`approve ${(await a.api('secrets.set', { name, envelope })).request} --yes`);
    await sleep(8_000);
    assert.deepEqual((await a.api('secrets.list')).find((each) => each.name === name).nodes, ['b']);
    await reflash(world, machine);
    await solve(world, 'BOARD_REFLASHED');
    await assertServes(world, world.apps[0], machine);
    await sleep(5_000);
    assert.match((await world.robonet('status')).out, /volume recover app1 --on b/);
    assert(await owner.rewind(world.apps[0], 'volume recover app1 --on b'));
    await assertServes(world, world.apps[0], machine);
    await sleep(5_000);
    assert.doesNotMatch((await world.robonet('status')).out, /volume recover app1 --on b/);
  },

  async 'node restore exits with 2 if its rollout is reverted'(world) {
    await Owner.setUp(world, 2, 0);
    const line = await reflash(world, world.machines[1]);
    await world.must('config set interfaces nosuch0 --node b');
    const { code, out, err } = await world.robonet(line);
    assert.equal(code, 2, err);
    assert.match(err, /Not restored: its name and labels: the change was reverted/);
    assert.match(err, /Restoring its packages and secrets/);
    assert.doesNotMatch(out, /has its place back/);
  },

  async 'a global app waits for its volumes, which return from the backup, and added names follow'(world) {
    const { app, machine, saved } = await withGlobalApp(world);
    await world.must('node rename b attic');
    await world.must('name add printer --port 631 --on attic');
    await world.must('name add both --port 80 --on a --on attic --allow-from 10.0.0.0/8');
    await sleep(3_000);
    const line = await reflash(world, machine);
    assert.match(await world.must(`${line} --dry-run`), /volumes sensor@b from the backup.*printer.local/s);
    await world.must(`node confirm ${(await machine.api('status')).self.fingerprint}`);
    await sleep(20_000);
    assert.equal(app.releases(), '1,-');
    await world.must(line);
    await assertContinues(world, app, machine, saved, ['sensor@a', 'sensor@b']);
    const [a, attic] = await Promise.all(['a', 'attic'].map(async (name) => (await nodeNamed(world, name)).aid));
    assert.deepEqual(
      (await world.machines[0].api('ingress.list')).flatMap(({ target }) => target ?? []),
      [
        { port: 80, on: [a, attic], allow: ['10.0.0.0/8'] },
        { port: 631, on: [attic], allow: [] },
      ],
    );
  },

  async "a global app's volumes return from the data disk"(world) {
    const { owner, app, machine } = await withGlobalApp(world);
    assert(await owner.changeDisk(machine));
    await sleep(20_000);
    const newer = app.dataOn(machine);
    await sleep(6_000);
    await world.must(await reflash(world, machine));
    await assertContinues(world, app, machine, newer, ['sensor@a', 'sensor@b']);
  },

  async 'another board that has begun its own volumes gets the data into those'(world) {
    const { owner, app, machine, saved } = await withGlobalApp(world);
    world.faults.hasDestroyed = true;
    owner.discard(machine);
    const spare = await world.addMachine();
    assert(await owner.join(spare));
    assert(await world.until(() => app.releases() === '1,1', 60_000));
    await world.must('node close b --replaced-by c --yes');
    await world.must('node rename c b');
    await sleep(15_000);
    const { problems } = await spare.api('status.checked');
    assert.equal(problems.find(({ code }) => code === 'VOLUME_WAITING').severity, 'warning');
    app.restoring.add(spare);
    await world.must('node restore b --yes');
    await assertContinues(world, app, spare, saved, ['sensor@a', 'sensor@c']);
  },

  async 'a pinned app waits for its own disk, which is newer than the backup'(world) {
    const { owner, app, machine } = await appOnSecond(world, PINNED);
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

  async 'an app with a host path has a copy, which continues only on a node that has the path'(world) {
    const { app, machine } = await appOnSecond(world, '', '/srv/films');
    const [survivor] = world.machines;
    const copies = async () => (await survivor.api('volumes.list', {}))[0].copies.filter(({ ageMs }) => ageMs !== null);
    assert(await world.until(async () => (await copies()).length === 1, 30_000), 'the volume has no copy');
    assert.match((await world.robonet('node retire b --dry-run')).out, /srv.films stay on b/);
    assert.match((await world.robonet('service update app1 --on a --yes')).err, /a lacks .srv.films/);
    world.faults.begin([machine]);
    world.faults.hasDestroyed = true;
    machine.powerCut();
    await sleep(40_000);
    assert.match((await world.robonet('status')).out, /node take-over b/);
    assert.match((await world.robonet('node take-over b --yes')).err, /app1 stays down: a lacks .srv.films/);
    const move = await world.robonet('volume move app1 --to a --accept-loss --yes');
    assert.match(move.err, /a lacks .srv.films/);
    survivor.workloads.hostFolders.set('/srv/films', new Uint8Array());
    await world.must('node take-over b --yes');
    await assertServes(world, app, survivor);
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
