/** Programs that postpone changes with a hold, and the weekly window. */
import assert from 'node:assert/strict';
import { nodePage } from '#agent/features/interfaces/ui/nodes/node.ts';
import { IMAGE } from '../app.ts';
import { inject } from '../faults.ts';
import { GlobalApp } from '../global-app.ts';
import type { SimMachine } from '../machine.ts';
import { sleep } from '../os/time.ts';
import { Owner } from '../owner.ts';
import { press } from '../page.ts';
import { inFeature } from '../remote-device.ts';
import type { Scenario, World } from '../world.ts';

const MINUTE = 60_000;

/** Takes a lock in the app's first container there. `isKept` is false once that container has been stopped. */
function holdApp(machine: SimMachine, name: string) {
  const [program] = machine.programs(name);
  assert(program !== undefined, `${name} does not run on ${machine.name}`);
  const isKept = () => machine.programs(name).includes(program);
  return { isKept, release: machine.locks.take(name, 'container main', isKept) };
}

function holdHost(machine: SimMachine) {
  const { boots } = machine.system;
  return machine.locks.take(null, 'survey (process 7)', () => machine.system.boots === boots);
}

async function succeeds(command) {
  const { code, out, err } = await command;
  assert.equal(code, 0, out + err);
  return out + err;
}

async function globalApp(world: World, nodes: number) {
  const owner = await Owner.setUp(world, nodes, 0);
  const app = new GlobalApp(world);
  await succeeds(app.deploy());
  return { owner, app };
}

const reaches = async (world: World, app: GlobalApp, releases: string) =>
  assert(await world.until(() => app.releases() === releases, 90_000), `${app.releases()} instead of ${releases}`);

const status = async (world: World, machine?: SimMachine) => (await world.robonet('status', machine)).out;

export const scenarios: Record<string, Scenario> = {
  async 'a hold postpones the update of its own node only, and status says who waits'(world) {
    const { owner, app } = await globalApp(world, 3);
    const [a, b, c] = world.machines;
    const holds = [holdApp(b, 'sensor'), holdApp(c, 'sensor')];
    app.image = 'localhost/tiny:2';
    await owner.pushImage(app.image, 'second');
    const loaded = b.workloads.manager.images.size;
    const deploying = app.deploy();
    await reaches(world, app, '2,1,1');
    await sleep(30_000);
    assert(holds.every(({ isKept }) => isKept()));
    assert.equal(b.workloads.manager.images.size, loaded + 1);
    assert.match(await status(world, a), /the update of sensor waits for the hold of sensor \(container main\)/);
    assert.match(await world.must('node holds'), /b: the update of sensor waits/);
    holds[0].release();
    await reaches(world, app, '2,2,1');
    await world.must('node holds override c --app sensor --dry-run');
    await sleep(5_000);
    assert(holds[1].isKept());
    await world.must('node holds override c --app sensor');
    assert.match(await succeeds(deploying), /3 of 3 replicas.*On b, the update of sensor waits for the hold/s);
    assert.doesNotMatch(await status(world), /waits for/);
  },

  async "a node's page names its hold, and cancels the shutdown or the update that waits"(world) {
    const { owner, app } = await globalApp(world, 2);
    const [a, b] = world.machines;
    const stateOf = async (api) => {
      const none = async () => [];
      const request = {
        api,
        status: await api.call('status', {}),
        sinceMs: MINUTE,
        query: '',
        metrics: none,
        apps: none,
      };
      return (await nodePage(request, 'b'))[0];
    };
    const shown = async () => JSON.stringify(await inFeature(a, 'ui', ({ api }) => stateOf(api)));
    const release = holdHost(b);
    const shutdown = world.robonet('shutdown --on b --yes', a);
    await sleep(15_000);
    assert.match(await shown(), /a change waits.*Cancel the shutdown.*Continue now.*survey.*The shutdown waits for/);
    const [{ input }] = JSON.parse(await shown()).actions;
    await world.must(`requests cancel ${input.request}`, a);
    await shutdown;
    release();

    const hold = holdApp(b, 'sensor');
    app.image = 'localhost/tiny:2';
    await owner.pushImage(app.image, 'second');
    const deploying = app.deploy();
    await reaches(world, app, '2,1');
    await sleep(30_000);
    const cancel = async (api) =>
      (await stateOf(api)).actions.find(({ label }) => label === 'Cancel the update of sensor');
    await press(world, cancel, {}, a);
    await deploying;
    await reaches(world, app, '1,1');
    await sleep(30_000);
    assert(hold.isKept());
    assert.doesNotMatch(await shown(), /waits/);
  },

  async 'a hold that begins during the download stops the update, and gives its stage to the next node'(world) {
    const { owner, app } = await globalApp(world, 2);
    const [, b] = world.machines;
    let hold;
    b.callFaults.add((name, effect) => {
      if (hold !== undefined || !name.endsWith('.load')) return undefined;
      return sleep(8_000).then(() => {
        hold ??= holdApp(b, 'sensor');
        return effect();
      });
    });
    app.image = 'localhost/tiny:2';
    await owner.pushImage(app.image, 'second');
    const deploying = app.deploy();
    await reaches(world, app, '2,1');
    await sleep(20_000);
    assert(hold.isKept());
    hold.release();
    await succeeds(deploying);
  },

  async 'a hold ends after its limit, and postpones a restart until then'(world) {
    const { app } = await globalApp(world, 1);
    const [a] = world.machines;
    await world.must('config set holds.limit 100s');
    for (const line of ['app restart sensor --yes', 'app restart sensor logger', 'node label a room=attic']) {
      const hold = holdApp(a, 'sensor');
      const command = world.robonet(line);
      await sleep(90_000);
      assert(hold.isKept(), `${line} did not wait`);
      assert(await world.until(() => !hold.isKept(), MINUTE), `${line} did not continue`);
      await succeeds(command);
      await reaches(world, app, '1');
      await sleep(15_000);
    }
    holdApp(a, 'sensor');
    await world.must('app stop sensor --yes');
    assert.equal(app.releases(), '-');
  },

  async 'a hold keeps a global app on a node that it is no longer meant for'(world) {
    await Owner.setUp(world, 2, 0);
    const [, b] = world.machines;
    for (const { name } of world.machines) await world.must(`node label ${name} role=rover`);
    const app = new GlobalApp(world);
    app.settings = 'needs: role=rover';
    await succeeds(app.deploy());
    const hold = holdApp(b, 'sensor');
    await world.must('node label b role=spare');
    await sleep(25_000);
    assert(hold.isKept());
    assert.match(await world.must('node holds'), /b: the removal of sensor waits for the hold/);
    hold.release();
    await reaches(world, app, '1,-');
  },

  async 'a hold outlasts a network outage and restarts of the agents while a removal waits'(world) {
    await Owner.setUp(world, 2, 0);
    const [a, b] = world.machines;
    for (const { name } of world.machines) await world.must(`node label ${name} role=rover`);
    const app = new GlobalApp(world);
    app.settings = 'needs: role=rover';
    await succeeds(app.deploy());
    const hold = holdApp(b, 'sensor');
    await world.must('node label b role=spare');
    for (const [fault, machine] of [
      ['unplug', b],
      ['agent-restart', b],
      ['agent-restart', a],
    ] as const) {
      await sleep(10_000);
      await inject(world, fault, machine, 2 * MINUTE);
      await sleep(MINUTE);
      assert(hold.isKept(), `${fault} of ${machine.name}`);
    }
    assert.match(await world.must('node holds'), /b: the removal of sensor waits for the hold/);
    hold.release();
    await reaches(world, app, '1,-');
  },

  async 'a hold outlasts a restart of the agent while an update or a restart waits'(world) {
    const { app } = await globalApp(world, 2);
    const [, b] = world.machines;
    for (const line of ['app restart sensor --yes --detach', 'node label b room=attic']) {
      const hold = holdApp(b, 'sensor');
      await world.must(line);
      await sleep(30_000);
      await inject(world, 'agent-restart', b, 20_000);
      await sleep(MINUTE);
      assert(hold.isKept(), `${line} did not wait`);
      hold.release();
      assert(await world.until(() => !hold.isKept(), MINUTE), `${line} did not continue`);
      await reaches(world, app, '1,1');
      await sleep(30_000);
    }
  },

  async 'an override ends with its change'(world) {
    const { app } = await globalApp(world, 1);
    const [a] = world.machines;
    for (const line of ['app restart sensor --yes', 'app restart sensor logger']) {
      holdApp(a, 'sensor');
      const first = world.robonet(line);
      await sleep(5_000);
      await world.must('node holds override a');
      const isReplaced = (old) => () => a.programs('sensor').some((each) => !old.includes(each));
      assert(await world.until(isReplaced([...a.programs('sensor')])));
      if (line.endsWith('logger')) await succeeds(first);
      const hold = holdApp(a, 'sensor');
      const second = world.robonet(line);
      await sleep(30_000);
      assert(hold.isKept(), `the second ${line} did not wait`);
      hold.release();
      await succeeds(second);
      await reaches(world, app, '1');
      await sleep(15_000);
    }
  },

  async 'a cancelled restart no longer waits for its hold'(world) {
    await globalApp(world, 2);
    const [a, b] = world.machines;
    holdHost(b);
    const interrupt = new AbortController();
    const input = { name: 'sensor', container: 'logger', node: 'b' };
    const restarting = a.api('services.restart-container', input, { signal: interrupt.signal });
    await sleep(5_000);
    assert.match(await world.must('node holds'), /b: the restart of sensor waits/);
    interrupt.abort();
    await assert.rejects(restarting);
    await sleep(2_000);
    assert.doesNotMatch(await world.must('node holds'), /waits/);
  },

  async 'a hold postpones a drain and a move, but no failover'(world) {
    await Owner.setUp(world, 3, 1);
    const [app] = world.apps;
    const first = app.holder;
    let hold = holdApp(first, app.name);
    const draining = world.robonet(`node drain ${first.name} --yes`);
    await sleep(25_000);
    assert(hold.isKept());
    assert.match(await status(world), new RegExp(`the move of ${app.name} waits for the hold`));
    hold.release();
    await succeeds(draining);
    await world.must(`node drain ${first.name} --undo`);
    await sleep(20_000);

    const second = app.holder;
    assert.notEqual(second, first);
    hold = holdApp(second, app.name);
    const moving = world.robonet(`volume move ${app.name} --to ${first.name}`);
    await sleep(25_000);
    assert(hold.isKept());
    hold.release();
    assert.match(await succeeds(moving), /the move of \S+ waits for the hold/);
    assert(await world.until(() => app.holder === first && world.serves(app)));
    await sleep(20_000);

    holdHost(first);
    void inject(world, 'unplug', first, 600_000);
    assert(await world.until(() => app.holder !== first, 25_000));
  },

  async 'a hold postpones the move of an app without volumes'(world) {
    await Owner.setUp(world, 2, 0);
    await world.must(`service run kiosk --image ${IMAGE} --yes`);
    const host = world.machines.find((machine) => machine.programs('kiosk').length > 0);
    const hold = holdApp(host, 'kiosk');
    const draining = world.robonet(`node drain ${host.name} --yes`);
    await sleep(25_000);
    assert(hold.isKept());
    hold.release();
    assert.match(await succeeds(draining), /the move of kiosk waits for the hold/);
    assert(!hold.isKept());
  },

  async 'a program of the host postpones a reboot and a shutdown, which can be cancelled meanwhile'(world) {
    await Owner.setUp(world, 2, 0);
    const [a, b] = world.machines;
    const { boots } = b.system;
    let release = holdHost(b);
    assert.match(await world.must('reboot --on b --dry-run'), /waits for the hold of survey/);
    await assert.rejects(a.api('act', { action: 'reboot', on: ['b'] }), /would have to wait for the hold of survey/);
    const { request } = await a.api('act', { action: 'shutdown', on: ['b'] });
    await sleep(15_000);
    assert.match(await status(world, a), /the shutdown waits for the hold of survey/);
    await world.must(`requests cancel ${request}`);
    await sleep(5_000);
    release();
    await sleep(15_000);
    assert.equal(b.system.boots, boots);

    release = holdHost(b);
    const rebooting = world.robonet('reboot --on b --yes', a);
    await sleep(30_000);
    assert.equal(b.system.boots, boots);
    world.faults.begin([b]);
    release();
    await succeeds(rebooting);
    assert.equal(b.system.boots, boots + 1);
  },

  async 'a program of the host postpones a network change'(world) {
    await Owner.setUp(world, 2, 0);
    const [a, b] = world.machines;
    world.faults.begin([a, b]);
    const release = holdHost(a);
    // The command is interrupted meanwhile, and the change still happens.
    void world.robonet('node network address current --all --yes');
    await sleep(7 * MINUTE);
    assert.equal(a.network.settings.fixed, null);
    assert.notEqual(b.network.settings.fixed, null);
    const printed = await status(world);
    assert.match(printed, /the network change waits for the hold of survey/);
    assert.doesNotMatch(printed, /stuck|no progress/);
    release();
    assert(await world.until(() => a.network.settings.fixed !== null));
  },

  async "an unattended update waits for each node's window, and an owner's own does not"(world) {
    const { owner, app } = await globalApp(world, 2);
    const hourOf = (minutes: number) => new Date(Date.now() + minutes * MINUTE).toISOString().slice(11, 16);
    await world.must(['config', 'set', 'holds.window', `${hourOf(4)}-${hourOf(30)} UTC`, '--node', 'b']);
    await succeeds(app.deploy());
    const [onA, onB] = world.machines.map((machine) => machine.programs('sensor')[0]);
    const runs = (index: number, program) => world.machines[index].programs('sensor').includes(program);
    await owner.pushImage(IMAGE, 'newer');
    assert.match(await world.must('auto-update app sensor --min-age 0 --now --yes'), /will be updated.*weekly window/s);
    assert.deepEqual([runs(0, onA), runs(1, onB)], [false, true]);
    assert.match(await status(world), /the update of sensor waits for the weekly window, which opens at/);
    await sleep(30_000);
    assert(runs(1, onB));
    assert(await world.until(() => !runs(1, onB), 5 * MINUTE));
    await reaches(world, app, '2,2');
  },
};
