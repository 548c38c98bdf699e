/** Retiring, leaving, removing, replacing and taking over, each without its client and with a power cut after every step. */
import assert from 'node:assert/strict';
import { departure } from '#agent/features/maintenance/nodes/public/departure.ts';
import { removal } from '#agent/features/cluster/members/public/removal.ts';
import { takeover } from '#agent/features/deploy/volumes/public/takeover.ts';
import { planTakeover } from '#agent/features/deploy/volumes/public/takeover-plan.ts';
import { forgetAction } from '#agent/features/interfaces/ui/panels/node-actions.ts';
import { actionsFor } from '#agent/features/interfaces/ui/panels/problem-actions.ts';
import { inject } from '../faults.ts';
import { GlobalApp } from '../global-app.ts';
import { interrupted, onEachSize } from '../interruption.ts';
import { now, sleep } from '../os/time.ts';
import { BACKUP, Owner } from '../owner.ts';
import { press } from '../page.ts';
import type { Scenario } from '../world.ts';
import { assertServes, reflash } from './replacement.ts';

const namesOn = async (machine) => (await machine.api('status')).nodes.map(({ name }) => name).sort();

/** Returns the steps after which the power was cut. */
async function finishes(world, line, options) {
  const { operation, cuts } = await interrupted(world, line, options);
  assert.equal(operation.state, 'done', JSON.stringify(operation.error));
  return cuts;
}

async function assertMovedWhole(world, machine) {
  const [app] = world.apps;
  assert(await world.until(() => world.serves(app) && app.holder !== machine, 60_000), 'the app does not serve');
  assert(!(await namesOn(app.holder)).includes(machine.name));
}

async function retires(world, nodes, failsOver = false) {
  const owner = await Owner.setUp(world, nodes, 1);
  const machine = world.machines.at(-1);
  await world.robonet(`volume move app1 --to ${machine.name}`);
  const cuts = await finishes(world, `node retire ${machine.name} --yes`, { failsOver });
  assert.deepEqual(cuts, [`draining ${machine.name}`, `removing ${machine.name} from the mesh`]);
  owner.discard(machine);
  await assertMovedWhole(world, machine);
}

async function leaves(world, nodes) {
  const owner = await Owner.setUp(world, nodes, 1);
  const [machine] = world.machines;
  await world.must('volume move app1 --to a');
  await sleep(5_000);
  world.faults.begin(world.members);
  const cuts = await finishes(world, 'leave', { on: machine });
  assert.equal((await machine.api('status')).state, 'unjoined');
  owner.discard(machine);
  await assertMovedWhole(world, machine);
  if (nodes === 2)
    assert.deepEqual(
      cuts.filter((text) => text !== 'catching up with b'),
      ['moving app1', 'giving b a vote', 'removing its vote', 'ending its membership'],
    );
}

/** Removing another member is a single request. Of two voters, both are needed for it. */
async function removesVoter(world, nodes) {
  const owner = await Owner.setUp(world, nodes, 0);
  const voter = world.machines.at(-1);
  if (nodes === 2) await world.must('voters add b');
  else owner.discard(voter);
  await sleep(20_000);
  assert.equal((await finishes(world, `node forget ${voter.name} --yes`, {})).length, 2);
  assert.deepEqual(await namesOn(world.machines[0]), ['a', 'b'].slice(0, nodes - 1));
}

/** Restarts agents until that machine is the leader. */
async function elect(world, machine) {
  for (;;) {
    const { leader } = (await machine.api('status')).mesh;
    if (leader === machine.name) return;
    await inject(
      world,
      'agent-crash',
      world.machines.find(({ name }) => name === leader),
      15_000,
    );
    await sleep(15_000);
  }
}

/**
 * Types `node forget` for the dead voter `b` on a laptop, and returns once the operation is done on `a`. From its last
 * step until `reconnect`, the laptop gets no packets from the leader.
 */
async function forgetOnLaggingLaptop(world) {
  const owner = await Owner.setUp(world, 4, 0);
  const [runner, dead, leader, laptop] = world.machines;
  await world.must('config set class laptop --node d');
  await elect(world, leader);
  owner.discard(dead);
  await sleep(20_000);
  world.faults.begin(world.members);
  const command = world.robonet('node forget b --yes', laptop);
  const operation = async () => (await runner.api('operations.list', { knownHere: true }))[0];
  assert(await world.until(async () => (await operation())?.activity === 'removing b from the mesh', 30_000, 1));
  const isFromLeader = (from, to) => from === leader && to === laptop;
  world.network.cuts.add(isFromLeader);
  assert(await world.until(async () => (await operation()).state === 'done', 5_000, 1));
  assert.equal((await operation()).nodeName, 'a');
  assert((await namesOn(laptop)).includes('b'), 'the laptop does not lag');
  return { leader, laptop, command, reconnect: () => world.network.cuts.delete(isFromLeader) };
}

/** The node has a pinned app with a password, a global app's volumes, a name and a schedule. */
async function replaces(world, nodes) {
  const owner = await Owner.setUp(world, nodes, 0);
  const [a, machine] = world.machines;
  const app = world.addApp();
  app.extras = 'x-robonet: {on: b}\n';
  const sensor = new GlobalApp(world);
  assert(await owner.deploy(app));
  assert.equal((await sensor.deploy()).code, 0);
  for (const line of ['node label b room=attic', 'name add printer --port 631 --on b']) await world.must(line);
  await sleep(2_000);
  const saved = sensor.dataOn(machine);
  await world.must('backup run /srv/own --on b --every 1d --system-disk');
  await sleep(10_000);
  await world.must(`backup run ${BACKUP} --system-disk`);
  const line = await reflash(world, machine);
  sensor.restoring.add(machine);
  app.rewinds.add({ notBefore: -Infinity, notAfter: now(), askedAt: now(), isConfirmed: false });
  const cuts = await finishes(world, line, { on: a, withinMs: 3_000_000 });
  assert(cuts.includes('restoring the volumes sensor@b'), cuts.join());
  await assertServes(world, app, machine);
  assert(await world.until(() => sensor.dataOn(machine).startsWith(saved)));
  assert(cuts.includes('restoring the backup to /srv/own'), cuts.join());
  const { self } = await machine.api('status');
  assert.deepEqual([self.name, self.voter, self.capabilities.labels], ['b', nodes > 2, { room: 'attic' }]);
  assert.deepEqual((await a.api('ingress.list')).find(({ name }) => name === 'printer').target.on, [self.aid]);
}

/** `a` was the only voter, and has died with the app. */
async function withDeadVoter(world) {
  await Owner.setUp(world, 2, 1);
  const [a, b] = world.machines;
  await world.must('volume move app1 --to a');
  await sleep(8_000);
  world.faults.begin([a, b]);
  world.faults.hasDestroyed = true;
  a.powerCut();
  await sleep(30_000);
  return { a, b };
}

async function returns(world, a, b) {
  assert(await world.until(() => world.serves(world.apps[0]) && world.apps[0].holder === b, 90_000));
  a.powerOn();
  const isOffered = async () => (await b.api('status')).mesh.repairs.length > 0;
  assert(await world.until(isOffered, 60_000));
  await sleep(10_000);
}

/** Presses the button that the page of that machine offers. */
async function rejoinsFromPage(world, machine) {
  const buttonOn = async (api) => {
    const remedies = (await api.call('status.checked', {})).problems.flatMap(({ remedies = [] }) => remedies);
    return remedies.flatMap((remedy) => actionsFor(api, remedy)).find(({ label }) => label === 'Let a rejoin');
  };
  assert.equal((await press(world, buttonOn, {}, machine)).message, 'The log of b is now also that of a.');
}

async function assertRejoined(world, a, b) {
  const hasCopy = async () => (await b.api('volumes.list', {}))[0].copies.some(({ ageMs }) => ageMs !== null);
  assert(await world.until(hasCopy, 120_000, 2_000), 'a has not become a standby');
  assert.deepEqual((await a.api('status')).mesh.repairs, []);
  assert.equal(world.apps[0].holder, b);
}

async function takesOverVote(world) {
  const { a, b } = await withDeadVoter(world);
  const cuts = await finishes(world, 'node take-over a --yes', { on: b });
  assert.deepEqual(cuts, ['making this node the only voter', 'taking over the volumes of a']);
  await returns(world, a, b);
  await sleep(60_000);
  const { out } = await world.robonet('status', b);
  assert.match(out, /app1 does not run here, because b reports that its volumes were taken over/);
  const headlines = (await b.api('status.checked', {})).problems.map(({ plain }) => plain?.headline).join('\n');
  assert.match(headlines, /b says that it has taken over from a/);
  assert.doesNotMatch(out + headlines, /is down|not working|1 down/);
  await rejoinsFromPage(world, b);
  await assertRejoined(world, a, b);
}

async function takesOverVolumes(world) {
  const owner = await Owner.setUp(world, 3, 0);
  const [a, , c] = world.machines;
  const app = world.addApp();
  app.extras = 'x-robonet: {failover: manual}\n';
  assert(await owner.deploy(app));
  await world.must('volume move app1 --to c');
  await sleep(8_000);
  world.faults.begin(world.members);
  world.faults.hasDestroyed = true;
  owner.discard(c);
  await sleep(30_000);
  await finishes(world, 'node take-over c --yes', { on: a });
  assert(await world.until(() => world.serves(app), 90_000));
}

export const scenarios: Record<string, Scenario> = {
  ...onEachSize('tasks.retire', retires, { quick: 2, alone: ['node retire a --yes', /cannot retire itself/] }),
  async 'the page restores the rights of what a removed node had set up'(world) {
    await Owner.setUp(world, 2, 0);
    const [a, b] = world.machines;
    await b.apiWithoutKey('services.apply', { name: 'probe', spec: { command: ['serve'], on: ['a'] } });
    assert(await world.until(() => a.programs('probe').length === 1));
    world.faults.begin([b]);
    b.powerCut();
    await sleep(30_000);
    const { steps, message } = await press(world, (api) => forgetAction(api, 'b'), {});
    assert.match(steps, /keep service probe running/);
    assert.match(message, /^b .* is no longer a member/);
    await sleep(15_000);
    assert.equal(a.programs('probe').length, 1);
  },
  'a retirement finishes on another node (long)': (world) => retires(world, 4, true),

  async 'a retirement ends when its node is returned to service (long)'(world) {
    await Owner.setUp(world, 2, 0);
    const [a] = world.machines;
    const retiring = world.robonet('node retire a --yes', world.machines[1]);
    assert(await world.until(async () => (await a.api('status')).self.capabilities.drain !== undefined, 30_000, 100));
    await world.must('node drain a --undo', a);
    assert.match((await retiring).err, /returned to service/);
    assert.deepEqual(await namesOn(a), ['a', 'b']);
  },

  ...onEachSize(departure.name, leaves, { quick: 2, alone: ['leave', /may exist nowhere else/] }),
  ...onEachSize(removal.name, removesVoter, { alone: ['node forget a --yes', /robonet leave/] }),
  ...onEachSize('backups.replace-node', replaces, { alone: ['node restore a --yes', /not known as the board/] }),
  ...onEachSize(takeover.name, (world, nodes) => (nodes === 2 ? takesOverVote(world) : takesOverVolumes(world)), {
    quick: 2,
    alone: ['node take-over a --yes', /not known to be offline/],
  }),

  async 'a lagging node shows the effect of an operation as soon as it has reported the end'(world) {
    const { laptop, command, reconnect } = await forgetOnLaggingLaptop(world);
    void sleep(1_000).then(reconnect);
    assert.equal((await command).code, 0);
    assert.deepEqual(await namesOn(laptop), ['a', 'c', 'd']);
  },

  async 'a lagging node that has lost the leader still reports that an operation is done'(world) {
    const { leader, command } = await forgetOnLaggingLaptop(world);
    leader.powerCut();
    const { code, out, err } = await command;
    assert.equal(code, 0, err);
    assert.match(out, /^b .* is no longer a member/);
  },

  async 'a volume can move to a node as soon as its drain has ended'(world) {
    await Owner.setUp(world, 2, 1);
    const target = world.machines.find((machine) => machine !== world.apps[0].holder);
    await world.must(`node drain ${target.name}`);
    await sleep(2_000);
    // The refusal leaves the drain in the cached member list.
    assert.match((await world.robonet(`volume move app1 --to ${target.name}`, target)).err, /cannot run/);
    await world.must(`node drain ${target.name} --undo`, target);
    await world.must(`volume move app1 --to ${target.name}`, target);
  },

  async 'a survivor takes over without a key'(world) {
    const { b } = await withDeadVoter(world);
    const { input } = await planTakeover({ call: (method, given) => b.apiWithoutKey(method, given) }, 'a');
    await b.apiWithoutKey('operations.start', { kind: takeover.name, input, acceptLosses: [] });
    const [app] = world.apps;
    assert(await world.until(() => world.serves(app) && app.holder === b, 90_000), 'the app stays down');
  },

  async 'a replacement finishes on another node (long)'(world) {
    await Owner.setUp(world, 4, 0);
    const [a, , , machine] = world.machines;
    for (const line of ['node label d room=attic', 'name add printer --port 631 --on d']) await world.must(line);
    await sleep(3_000);
    await finishes(world, await reflash(world, machine), { on: a, failsOver: true });
    const { self } = await machine.api('status');
    assert.deepEqual([self.name, self.capabilities.labels], ['d', { room: 'attic' }]);
    assert.deepEqual((await machine.api('ingress.list'))[0].target.on, [self.aid]);
  },

  async 'a board rejoins from its own page (long)'(world) {
    const { a, b } = await withDeadVoter(world);
    await world.must('node take-over a --yes', b);
    await returns(world, a, b);
    await rejoinsFromPage(world, a);
    await assertRejoined(world, a, b);
  },

  async "a board rejoins by a command on the survivor, with an admin's key (long)"(world) {
    const { a, b } = await withDeadVoter(world);
    await world.must('node take-over a --yes', b);
    await returns(world, a, b);
    const { id, would } = JSON.parse(await world.must('voters follow b --dry-run --json', b));
    assert.deepEqual(would, ['replace the log of a with that of b']);
    await world.must(`voters follow b --confirm ${id}`, b);
    await assertRejoined(world, a, b);
  },
};
