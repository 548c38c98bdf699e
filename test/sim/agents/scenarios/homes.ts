/** While an app's node is up, its address and port reach the app. */
import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import { IMAGE } from '../app.ts';
import { awaitProblem, solve } from '../first-remedy.ts';
import type { SimMachine } from '../machine.ts';
import { SHARED_FOLDER } from '../os/files.ts';
import { sleep } from '../os/time.ts';
import { BACKUP, Owner } from '../owner.ts';
import type { Scenario, World } from '../world.ts';

const MINUTE = 60_000;

/** Deploys an app, which has no volumes unless `container` names one. */
async function deploy(world: World, name: string, container = {}): Promise<void> {
  const web = { image: IMAGE, restart: 'always', ports: ['8081:8080'], ...container };
  mkdirSync(`${SHARED_FOLDER}/${name}`, { recursive: true });
  writeFileSync(
    `${SHARED_FOLDER}/${name}/compose.yaml`,
    JSON.stringify({ services: { web }, ...(web.volumes && { volumes: { data: {} } }) }),
  );
  await world.must(`app up ${SHARED_FOLDER}/${name} --yes`);
}

/** Three nodes. `app1` has volumes and `dns` has none, and the owner has moved both to `c`. */
async function setUp(world: World) {
  await Owner.setUp(world, 3, 1);
  const [app] = world.apps;
  const home = world.machines[2];
  app.intervalMs = 2_000;
  await deploy(world, 'dns');
  for (const name of [app.name, 'dns']) await world.must(`app move ${name} c`);
  await sleep(10_000);
  const hosts = () => [app.name, 'dns'].map((name) => world.machines.find((each) => each.programs(name).length > 0));
  const areHome = () => hosts().every((each) => each === home);
  const haveLeft = () => hosts().every((each) => each !== undefined && each !== home);
  assert(areHome());
  return { app, home, hosts, areHome, haveLeft };
}

async function said(world: World, line: string | string[], machine?: SimMachine): Promise<string> {
  const { out, err } = await world.robonet(line, machine);
  return out + err;
}

async function during(world: World, machine: SimMachine, kind: string, work: () => Promise<void>): Promise<void> {
  const end = world.faults.begin([machine], kind);
  await work();
  end();
}

export const scenarios: Record<string, Scenario> = {
  async 'apps with ports wait through a reboot, and the plans say what becomes of their addresses'(world) {
    const { home, hosts, areHome } = await setUp(world);
    assert.match(
      await said(world, 'reboot --on c --dry-run'),
      /dns does not run while c is off: it waits for the reboot/,
    );
    const closes = /[Uu]ntil dns returns to c, clients no longer reach dns at port 8081 of 10.77.0.13/;
    for (const line of ['node drain c --dry-run', 'shutdown --on c --dry-run', ['do', 'what happens if node-c fails?']])
      assert.match(await said(world, line), closes);
    assert.match(await said(world, ['do', 'what happens if I reboot node-c?']), /In a reboot, app1 and dns wait for c/);

    await during(world, home, 'reboot', async () => {
      await home.shutDownToReboot();
      assert(!(await world.until(() => hosts().some(Boolean), 100_000)));
      assert.match(await said(world, 'status --verbose'), /app1 waits for c to reboot|waiting for c/);
      home.powerOn();
    });
    assert(await world.until(areHome, 20_000));
  },

  async 'apps fail over without a loss if their node stays away after a reboot, and return later (long)'(world) {
    const { app, home, areHome, haveLeft } = await setUp(world);
    await during(world, home, 'reboot', async () => {
      await home.shutDownToReboot();
      assert(await world.until(haveLeft, 3.5 * MINUTE));
      await sleep(5_000);
      assert.deepEqual(app.lost, []);
      assert.doesNotMatch(await said(world, 'status --json'), /VOLUME_CHANGES_LOST/);
      home.powerOn();
    });
    assert(!(await world.until(() => !haveLeft(), 50_000)), 'the node has not been steady yet');
    assert(await world.until(areHome, MINUTE));
  },

  async 'a standby takes over at once if the disk is empty after a reboot'(world) {
    const { app, home } = await setUp(world);
    await during(world, home, 'reboot', async () => {
      await home.shutDownToReboot();
      home.disk.replaceWithBlank();
      home.powerOn();
      assert(await world.until(() => world.serves(app) && app.holder !== home, MINUTE));
      assert.deepEqual(app.lost, []);
    });
    await sleep(20_000);
    await world.must(`app move ${app.name} ${app.holder.name}`);
  },

  async 'a standby takes over in time if the disk is missing after a reboot (long)'(world) {
    const { app, home } = await setUp(world);
    await during(world, home, 'reboot', async () => {
      await home.shutDownToReboot();
      home.disk.setMissing(true);
      home.powerOn();
      assert(await world.until(() => world.serves(app) && app.holder !== home, 3.5 * MINUTE));
      assert.deepEqual(app.lost, []);
      home.disk.setMissing(false);
    });
  },

  async 'a power-off moves apps at once, and their return waits for a hold'(world) {
    const { home, hosts, areHome, haveLeft } = await setUp(world);
    await during(world, home, 'reboot', async () => {
      await home.shutDown();
      assert(await world.until(haveLeft, 10_000));
      await sleep(5_000);
      home.powerOn();
    });
    const releases = ['app1', 'dns'].map((name, index) => hosts()[index].locks.take(name, 'container web', () => true));
    const fails = async () => (await world.robonet('status')).code === 1;
    await sleep(MINUTE);
    assert(await world.until(fails, 90_000, 5_000));
    assert(haveLeft());
    for (const release of releases) release();
    assert(await world.until(areHome, MINUTE));
    assert(await world.until(async () => !(await fails()), 30_000, 2_000));
  },

  async 'apps return after a drain, unless the owner has chosen their present node'(world) {
    const { app, home, hosts, areHome, haveLeft } = await setUp(world);
    await world.must('node drain c --yes');
    assert(haveLeft());
    await world.must('node drain c --undo');
    assert(await world.until(areHome, 90_000));

    await sleep(10_000);
    await world.must('node drain c --yes');
    const chosen = hosts();
    for (const [index, name] of [app.name, 'dns'].entries()) await world.must(`app move ${name} ${chosen[index].name}`);
    await world.must('node drain c --undo');
    assert(!(await world.until(() => hosts().includes(home), 90_000)));
    assert.doesNotMatch(await said(world, 'status --json'), /SERVICE_ADDRESS_CHANGED/);
  },

  async 'apps that are renamed, or removed and deployed again, while away from their home node return to it'(world) {
    await Owner.setUp(world, 3, 0);
    const home = world.machines[2];
    const deployNotes = () => deploy(world, 'notes', { ports: ['8082:8080'], volumes: ['data:/data'] });
    const deployBlog = () => deploy(world, 'blog', { ports: ['8083:8080'] });
    await deploy(world, 'dns');
    await deployNotes();
    await deployBlog();
    await sleep(10_000);
    for (const name of ['dns', 'notes', 'blog']) await world.must(`app move ${name} c`);
    await sleep(10_000);
    await world.must('node drain c --yes');
    await world.must(`backup run ${BACKUP} --system-disk`);
    await world.must('app rename dns filter --yes');
    await world.must('app rename notes wiki --yes');
    await world.must('app down blog');
    await deployBlog();
    await world.must('node drain c --undo');
    const away = () => ['filter', 'wiki', 'blog'].filter((name) => home.programs(name).length === 0);
    await world.until(() => away().length === 0, 2 * MINUTE);
    assert.deepEqual(away(), []);

    await world.must('app down wiki');
    assert.match(await said(world, `backup restore notes --from ${BACKUP} --dry-run`), /\bon c\b/);
  },

  async 'an app does not return to a node whose disk has failed, and status fails until the owner moves it'(world) {
    const { app, home } = await setUp(world);
    assert(
      await world.until(
        async () => /"isComplete": *true/.test(await said(world, 'volume show app1 --json')),
        90_000,
        5_000,
      ),
    );
    await during(world, home, 'disk-missing', async () => {
      home.disk.setMissing(true);
      assert(await world.until(() => app.holder !== home, MINUTE));
      home.disk.setMissing(false);
    });
    assert(!(await world.until(() => app.holder === home, 2 * MINUTE)));
    assert.match((await awaitProblem(world, 'SERVICE_ADDRESS_CHANGED')).text, /because the disk of c has failed/);
    assert.equal((await world.robonet('status')).code, 1);
    await solve(world, 'SERVICE_ADDRESS_CHANGED');
    assert(await world.until(() => app.holder === home, 10_000));
  },

  async 'apps do not return again to a node on which they have crashed (long)'(world) {
    const { app, home, hosts, haveLeft } = await setUp(world);
    await world.must('node drain c --yes');
    await world.must('node drain c --undo');
    const crashed = new Set<string>();
    const haveMovedOn = (): boolean => {
      for (const { context } of home.programs()) {
        crashed.add(context.service);
        context.exit(1);
      }
      return crashed.size === 2 && haveLeft();
    };
    await during(world, home, 'crashes', async () => assert(await world.until(haveMovedOn, 3 * MINUTE)));
    assert(!(await world.until(() => hosts().includes(home), 100_000)));
    const { code, out } = await world.robonet('status --json');
    assert.equal(code, 1);
    assert.match(out, /because it crashed on c/);
    for (const name of [app.name, 'dns']) await world.must(`app move ${name} c`);
  },
};
