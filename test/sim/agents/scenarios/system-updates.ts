/** Updates of the nodes' packages, their undo, and the watchdog. */
import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { MINUTE } from '#core/time/time.ts';
import type { Update } from '../fakes/system.ts';
import { solve } from '../first-remedy.ts';
import { interrupted, onEachSize } from '../interruption.ts';
import { FACTS_FOLDER } from '../os/facts.ts';
import { sleep } from '../os/time.ts';
import { Owner } from '../owner.ts';
import { joinAsRemote } from '../remote-device.ts';
import type { Scenario, World } from '../world.ts';

const SCHEDULED = 'auto-update nodes --now --yes';
const ORDERED = 'update-packages --all';
const KERNEL = { name: 'linux', needsReboot: true };

async function setUp(world: World, nodes: number, apps: number, update: Update) {
  await Owner.setUp(world, nodes, apps);
  if (nodes === 2) {
    await world.must('voters add b');
    await sleep(10_000);
  }
  // A node that is updated or undone cannot serve.
  world.faults.begin(world.machines);
  world.network.cuts.add((...ends) => ends.some((end) => end.system?.isBroken('network')));
  for (const { system, callFaults } of world.machines) {
    Object.assign(system, { protection: 'full', repository: [update] });
    const failsToStart = (name) => name === 'services.start' && system.isBroken('apps');
    callFaults.add((name) => (failsToStart(name) ? Promise.reject(new Error('crun failed')) : undefined));
  }
  return world.machines[0];
}

const installedCounts = (world: World) => world.machines.map(({ system }) => system.installed.length);
const status = async (world: World) => (await world.robonet('status --verbose')).out.replaceAll(/\s+/g, ' ');

async function expectStatus(world: World, text: RegExp): Promise<void> {
  await world.until(async () => text.test(await status(world)), 3 * MINUTE, 10_000);
  assert.match(await status(world), text);
}

async function expectDone(world: World): Promise<void> {
  const isDone = ({ kind, state }) => kind === 'autoupdate.node' && state === 'done';
  const count = async () => (await world.terminal()?.api('operations.list'))?.filter(isDone).length;
  assert(
    await world.until(async () => (await count()) === world.machines.length, 20 * MINUTE, 5_000),
    await status(world),
  );
  assert.deepEqual(new Set(installedCounts(world)), new Set([1]));
  assert(world.machines.every(({ system }) => !system.isHalfInstalled));
}

async function expectUndone(world: World, reason: string): Promise<void> {
  const wasUndone = () => world.machines.some(({ system }) => ['undone', 'interrupted'].includes(system.state));
  assert(await world.until(wasUndone, 40 * MINUTE), await status(world));
  await expectStatus(world, new RegExp(`it was undone, because ${reason}`));
  const boots = () => world.machines.map(({ system }) => system.boots);
  const before = boots();
  await sleep(MINUTE);
  assert.deepEqual(boots(), before);
  assert.deepEqual(new Set(installedCounts(world)), new Set([0]));
  assert(world.machines.every(({ system }) => system.state === 'none'));
  assert(await world.until(() => world.apps.every((app) => world.serves(app))));
}

function undoes(line: string, nodes: number, update: Partial<Update>, reason: string): Scenario {
  return async (world) => {
    await setUp(world, nodes, Number(update.breaks === 'apps'), { ...KERNEL, ...update });
    void world.robonet(line);
    await expectUndone(world, reason);
    assert.equal(world.machines.filter(({ system }) => system.boots > 1).length, 1, 'the rollout went on');
  };
}

function outlastsCuts(line: string, kind?: string) {
  return async (world: World, nodes: number): Promise<void> => {
    await setUp(world, nodes, 0, KERNEL);
    const confirm = line === ORDERED ? line : async () => void world.robonet(line);
    const { operation } = await interrupted(world, confirm, { kind });
    assert.deepEqual([operation.state, operation.error], ['done', null]);
    await expectDone(world);
  };
}

async function rebootsInSpiteOfCuts(world: World, nodes: number): Promise<void> {
  await setUp(world, nodes, 0, KERNEL);
  const { operation } = await interrupted(world, 'reboot --all');
  assert.deepEqual([operation.state, operation.error], ['done', null]);
  assert(world.machines.every(({ system }) => system.boots > 1));
}

function outlastsCutInDpkg(protection): Scenario {
  return async (world) => {
    const a = await setUp(world, 1, 0, KERNEL);
    a.system.protection = protection;
    void world.robonet(ORDERED);
    assert(await world.until(() => a.system.isHalfInstalled));
    a.powerCut();
    a.powerOn();
    await expectDone(world);
  };
}

export const scenarios: Record<string, Scenario> = {
  ...onEachSize('autoupdate.node', outlastsCuts(SCHEDULED, 'autoupdate.node')),
  ...onEachSize('autoupdate.nodes', outlastsCuts(SCHEDULED, 'autoupdate.nodes')),
  ...onEachSize('actions.update-packages', outlastsCuts(ORDERED), { quick: 1 }),
  ...onEachSize('actions.reboot', rebootsInSpiteOfCuts, { alone: ['reboot --all --dry-run', /would reboot a/] }),
  async 'an update without a failing source exits with 2, and status names the source at once'(world) {
    const a = await setUp(world, 1, 0, { name: 'lamp' });
    a.system.failingSources = ['file:/srv/gone ./'];
    mkdirSync(join(a.root, FACTS_FOLDER, 'var/lib/apt'), { recursive: true });
    writeFileSync(join(a.root, FACTS_FOLDER, 'var/lib/apt/robonet-failed-sources'), 'file:/srv/gone ./\n');
    const { code, out, err } = await world.robonet(ORDERED);
    assert.equal(code, 2, out + err);
    assert.match(err, /a left out the failing source file:\/srv\/gone/);
    await sleep(2_000);
    assert.match(await status(world), /the package source file:\/srv\/gone \.\/ failed/);
    await solve(world, 'PACKAGE_SOURCE_FAILING');
  },
  async 'status advises waiting for a node that reboots, and says when it has not come back'(world) {
    await setUp(world, 3, 0, KERNEL);
    const [a, ...others] = world.machines;
    for (const { system } of others) system.installed = [{ ...KERNEL, breaks: 'agent' }];
    void world.robonet('reboot --all', a);
    assert(await world.until(() => others.some(({ agent }) => agent === undefined)));
    await sleep(20_000);
    const early = (await world.robonet('status', a)).out;
    assert.match(early, /[bc] is offline: it is rebooting/);
    assert.doesNotMatch(early, /off and on|Power it on|forget/);
    await sleep(3 * MINUTE);
    assert.match((await world.robonet('status', a)).out, /[bc] is offline: it has not come back from its reboot/);
  },
  async 'status advises waiting for a node that a scheduled update reboots'(world) {
    await setUp(world, 3, 0, { ...KERNEL, breaks: 'agent' });
    void world.robonet(SCHEDULED);
    assert(await world.until(() => world.machines.some(({ system }) => system.boots > 1), 20 * MINUTE));
    await sleep(10_000);
    assert.match(await status(world), /It is being updated: leave it switched on/);
  },
  'a card repeats an installation that a power cut interrupted': outlastsCutInDpkg('full'),
  'another machine finishes an installation that a power cut interrupted': outlastsCutInDpkg('none'),
  'a kernel that panics is undone': undoes(SCHEDULED, 1, { breaks: 'kernel' }, 'the updated system did not start'),
  'a system without its agent is undone': undoes(SCHEDULED, 1, { breaks: 'agent' }, 'the updated system did not start'),
  'a package that fails is undone': undoes(ORDERED, 2, { breaks: 'dpkg', needsReboot: false }, 'apt exited'),
  'a lost link is undone': undoes(SCHEDULED, 2, { breaks: 'network' }, 'the node could reach no other member'),
  'a voter that loses its links at once is undone (long)': undoes(
    ORDERED,
    3,
    { breaks: 'network', needsReboot: false },
    'the node could reach no',
  ),
  'a broken Podman is undone (long)': undoes(SCHEDULED, 3, { breaks: 'containers' }, 'Podman could not'),
  'a broken app is undone': undoes(SCHEDULED, 1, { breaks: 'apps' }, 'app1 was no longer healthy'),

  async 'without an undo, a broken Podman stops each run until it works again'(world) {
    await setUp(world, 2, 0, { name: 'crun', breaks: 'containers' });
    for (const { system } of world.machines) system.protection = 'none';
    const list = async () => (await world.robonet('auto-update list')).out;
    const drainedCount = async () =>
      (await world.machines[0].api('status')).nodes.filter((node) =>
        node.capabilities.skills.includes('in-maintenance'),
      ).length;
    const runUntil = async (end) => {
      void world.robonet(SCHEDULED);
      await sleep(MINUTE);
      assert(await world.until(async () => end.test(await list()), 8 * MINUTE, 20_000), await list());
      await sleep(MINUTE);
    };
    await runUntil(/: failed .*Podman could not start a container/);
    await runUntil(/: failed .*Podman could not start a container/);
    const broken = world.machines.find(({ system }) => system.isBroken('containers'));
    void world.robonet(`update-packages --on ${broken.name}`);
    await expectStatus(world, /after an update of packages, Podman could not start a container/);
    await sleep(4 * MINUTE);
    await expectStatus(world, /the update of packages failed: Podman could not/);
    assert.deepEqual(
      installedCounts(world).toSorted((a, b) => a - b),
      [0, 1],
    );
    for (const { system } of world.machines) Object.assign(system, { installed: [], repository: [{ name: 'crun' }] });
    assert.equal(await drainedCount(), 1);
    assert(await world.until(async () => (await drainedCount()) === 0, 6 * MINUTE, 20_000));
    await runUntil(/a: done.*b: done/s);
  },

  async 'without an undo, a failed installation that broke Podman keeps apps away'(world) {
    await setUp(world, 2, 0, { name: 'crun', breaks: 'containers' });
    for (const { system } of world.machines) {
      system.protection = 'none';
      system.repository.push({ name: 'sample', breaks: 'dpkg' });
    }
    void world.robonet(SCHEDULED);
    await sleep(5 * MINUTE);
    await expectStatus(world, /apt exited.*Podman could not start a container.*it gets no apps/);
  },

  async 'a good update stays, with its apps (long)'(world) {
    await setUp(world, 3, 1, KERNEL);
    void world.robonet(SCHEDULED);
    await expectDone(world);
    assert(world.machines.every(({ system }) => system.boots === 2 && system.state === 'none'));
    assert(await world.until(() => world.serves(world.apps[0])));
  },

  async 'an update without a reboot is judged again at the next boot'(world) {
    const a = await setUp(world, 1, 0, { ...KERNEL, breaks: 'address' });
    assert.equal(await world.must(ORDERED), 'a: 1 package updated; a reboot is required\n');
    await world.skip(60 * MINUTE);
    await sleep(MINUTE);
    assert.equal(a.system.boots, 1);
    void world.robonet('reboot --on a');
    await expectUndone(world, 'the node had no network address');
    a.system.repository = [KERNEL];
    await world.must(ORDERED);
    await expectStatus(world, /^(?!.*undone)/);
  },

  async 'a remote device is updated in both ways (long)'(world) {
    await setUp(world, 1, 0, KERNEL);
    const device = await world.addMachine();
    await joinAsRemote(world, device);
    Object.assign(device.system, { protection: 'full', repository: [KERNEL] });
    await sleep(10_000);
    void world.robonet(SCHEDULED);
    await expectDone(world);
    await sleep(MINUTE);
    device.system.repository = [{ name: 'curl' }];
    assert.equal(await world.must('update-packages --on b'), 'b: 1 package updated\n');
  },

  async 'an offline device is skipped, unless it went offline in its update'(world) {
    const a = await setUp(world, 1, 0, { name: 'curl' });
    const device = await world.addMachine();
    await joinAsRemote(world, device);
    world.faults.begin([device]);
    device.system.repository = [KERNEL];
    const lose = async () => {
      device.powerCut();
      await world.until(async () => /b +offline/.test((await world.robonet('nodes')).out), 10 * MINUTE, 20_000);
    };
    await sleep(10_000);
    await lose();
    assert.match(await world.must(SCHEDULED), /a: 1 package updated. b: skipped/);
    device.powerOn();
    assert(await world.until(() => device.system.isHalfInstalled));
    await lose();
    const { out, err } = await world.robonet(`${SCHEDULED} --dry-run`);
    assert.match(out + err, /b is offline, and no node is updated/);
    assert.equal(a.system.installed.length, 1);
  },

  async 'a scheduled update passes over a held node and an absent one, and reaches them later'(world) {
    const a = await setUp(world, 1, 0, { name: 'curl' });
    const device = await world.addMachine();
    await joinAsRemote(world, device);
    world.faults.begin([device]);
    device.system.repository = [{ name: 'curl' }];
    await sleep(10_000);
    device.powerCut();
    await world.until(async () => /b +offline/.test((await world.robonet('nodes')).out), 10 * MINUTE, 20_000);
    const release = a.locks.take(null, 'backup', () => true);
    assert.match(await world.must(SCHEDULED), /a: skipped for now, because it waits for the hold.*b: skipped/);
    release();
    assert(await world.until(() => a.system.installed.length === 1));
    await world.skip(24 * 60 * MINUTE);
    device.powerOn();
    assert(await world.until(() => device.system.installed.length === 1, 5 * MINUTE));
  },

  async 'a reboot of several nodes takes a held one last'(world) {
    const a = await setUp(world, 2, 0, KERNEL);
    const b = world.machines[1];
    const release = b.locks.take(null, 'motors', () => true);
    void world.robonet('reboot --all');
    assert(await world.until(() => a.system.boots === 2));
    await expectStatus(world, /the reboot waits for the hold of motors/);
    assert.equal(b.system.boots, 1);
    release();
    const isDone = async () =>
      (await a.api('operations.list'))?.some(({ kind, state }) => kind === 'actions.reboot' && state === 'done');
    assert(await world.until(isDone, 5 * MINUTE, 5_000));
    assert.deepEqual([a.system.boots, b.system.boots], [2, 2]);
  },

  async 'a schedule repeats a failed update only with other packages'(world) {
    const a = await setUp(world, 1, 0, { name: 'sample', breaks: 'dpkg' });
    await world.must(['auto-update', 'nodes', '--cron', '*/10 * * * *', '--yes']);
    await expectUndone(world, 'apt exited');
    const { boots } = a.system;
    await sleep(10 * MINUTE);
    await expectStatus(world, /the same packages have failed before: .*apt exited/);
    assert.equal(a.system.boots, boots);
    a.system.repository = [{ name: 'corrected' }];
    assert(await world.until(() => a.system.installed.length === 1, 12 * MINUTE));
  },

  async 'a cancelled update is still judged (long)'(world) {
    const a = await setUp(world, 1, 0, { name: 'crun', breaks: 'containers' });
    void world.robonet(ORDERED);
    assert(await world.until(() => a.system.isHalfInstalled));
    for (const { id, state } of await a.api('operations.list'))
      if (state === 'running') await a.api('operations.cancel', { id });
    await expectUndone(world, 'Podman could not');
  },

  async "the plan states each node's protection, and refuses without room"(world) {
    const a = await setUp(world, 2, 0, KERNEL);
    world.machines[1].system.protection = 'none';
    for (const line of [ORDERED, SCHEDULED]) {
      const { out, err } = await world.robonet(`${line} --dry-run`);
      assert.match(out + err, /a: .*is undone with a reboot/);
      assert.match(out + err, /b: .*is not undone/);
    }
    await world.must('auto-update nodes --yes');
    a.system.missingBytes = 2 ** 28;
    for (const line of ['update-packages --on a', SCHEDULED, 'workflow run auto-update-nodes']) {
      const { code, out, err } = await world.robonet(line);
      assert.notEqual(code, 0);
      assert.match(out + err, /no room to undo an update; free 256/);
    }
    assert.deepEqual(a.system.installed, []);
    a.system.missingBytes = 0;
    const { command } = JSON.parse(await world.must(`${ORDERED} --json`));
    assert.deepEqual(
      command.outcomes.map(({ name }) => name),
      ['b', 'a'],
    );
  },

  async 'a hung card restarts, and status says so'(world) {
    const a = await setUp(world, 1, 0, KERNEL);
    const restartAgent = async () => {
      await a.stopAgent();
      a.startAgent();
      await sleep(10_000);
    };
    await restartAgent();
    assert.doesNotMatch(await status(world), /watchdog/);
    a.system.hang();
    assert(await world.until(() => a.agent !== undefined, 6 * MINUTE));
    await expectStatus(world, /its watchdog restarted it/);
    await restartAgent();
    await expectStatus(world, /its watchdog restarted it \(on /);
  },
};
