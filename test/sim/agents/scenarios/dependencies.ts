/**
 * Each kind of dependency, with each way of taking a node out. The plan names the dependency in the terminal and on the
 * page, and has announced whatever `status` newly reports after the change.
 */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { nodePage } from '#agent/features/interfaces/ui/nodes/node.ts';
import { panels as networkPanels } from '#agent/features/maintenance/network/panels.ts';
import { Control } from '#agent/platform/operations/control.ts';
import { plugStick, stickPath } from '#test/kit/usb-stick.ts';
import { addDeviceBehind, deployApp, statusOn } from '../dependent-mesh.ts';
import { FACTS_FOLDER } from '../os/facts.ts';
import { SHARED_FOLDER } from '../os/files.ts';
import { sleep } from '../os/time.ts';
import { BACKUP, Owner } from '../owner.ts';
import { preview } from '../page.ts';
import { inFeature } from '../remote-device.ts';
import type { Scenario } from '../world.ts';
import { contradictionsIn, unannouncedIn } from '../announcements.ts';
import { inject } from '../faults.ts';

const OFF = ['stop', 'drain', 'remove', 'ban'];
const FOR_GOOD = ['remove', 'ban'];

/** Each makes something depend on the node c. `named` is what a plan says, after the changes in `changes`. */
const DEPENDENCIES = {
  vote: { changes: OFF, named: /one more voter stops all changes/ },
  failover: { changes: OFF, named: /automatic failover (?:ends|is suspended|does not resume) for wiki/ },
  standby: {
    changes: OFF,
    named: /volumes of wiki[^\n]* have one copy fewer/,
    async create(world, a) {
      await deployApp(world, 'wiki');
      if ((await a.api('volumes.list'))[0].holder === 'c') await world.must('volume move wiki --to a');
    },
  },
  'stored file': {
    changes: OFF,
    named: /stored files/,
    create: (_, a) =>
      inFeature(a, 's3', async ({ use }) =>
        (await (await use('objects')).open()).put('letter', [Buffer.from('Dear Kim')]),
      ),
  },
  name: {
    changes: OFF,
    named: /no other node answers for printer\.local/,
    create: (world) => world.must('name add printer --port 631 --on c --yes'),
  },
  backup: {
    changes: OFF,
    named: /the backup to \S+ on c/,
    create: (world) => world.must(`backup run ${BACKUP} --system-disk --every 24h --on c`),
  },
  workflow: {
    changes: ['stop', 'drain'],
    named: /admin steps of workflow tidy wait while c is off/,
    create: (_, __, c) =>
      c.api('workflows.apply', {
        definition: { name: 'tidy', triggers: [{ cron: '0 3 1 1 *' }], steps: { stop: { call: 's3.disable' } } },
      }),
  },
  relay: {
    changes: [...OFF, 'readdress'],
    named: /d connects through c/,
    create: (world, _, c) => addDeviceBehind(world, c),
  },
  device: {
    changes: OFF,
    named: /zigbee does not run[^\n]*its device/,
    isImmovable: true,
    async create(world, _, c) {
      plugStick(join(c.root, FACTS_FOLDER), 'mine', 0);
      await sleep(4_000);
      await deployApp(world, 'zigbee', '', `devices: ['${stickPath('mine')}:/dev/zigbee']`);
    },
  },
  'only copy': {
    changes: OFF,
    named: /volumes of ledger (?:are only|stay) on c/,
    isImmovable: true,
    create: (world) => deployApp(world, 'ledger', 'on: [c]'),
  },
  secret: { changes: FOR_GOOD, named: /only c can decrypt the passwords of ledger/, isImmovable: true },
};

async function nodeButton(api, label) {
  const none = async () => [];
  const request = { api, status: await api.call('status', {}), sinceMs: 60_000, query: '', metrics: none, apps: none };
  const blocks = await nodePage(request, 'c');
  return blocks.flatMap(({ actions = [] }) => actions).find((action) => label.test(action.label));
}

const addressButton = async (api) => (await networkPanels[0].load({ api, item: 'c' }))[0].actions[0];

/** The page has no button for banning. Its Remove retires a node that is online. */
const WAYS = {
  retire: { change: 'remove', line: 'node retire c', button: (api) => nodeButton(api, /^Remove c/) },
  reboot: {
    change: 'stop',
    line: 'reboot --on c',
    button: (api) => nodeButton(api, /^Re(?:boot|start)/),
  },
  shutdown: {
    change: 'stop',
    line: 'shutdown --on c',
    button: (api) => nodeButton(api, /^Shut/),
  },
  drain: {
    change: 'drain',
    line: 'node drain c',
    button: (api) => nodeButton(api, /^Drain/),
  },
  readdress: {
    change: 'readdress',
    line: 'node network address 10.77.0.50 --on c',
    button: addressButton,
    values: { mode: 'fixed-other', address: '10.77.0.50' },
  },
  forget: {
    change: 'remove',
    line: 'node forget c',
    button: (api) => nodeButton(api, /^Remove c/),
  },
  close: { change: 'remove', line: 'node close c' },
  bar: { change: 'ban', line: 'node bar c --reason stolen' },
};

class Mesh {
  #world;
  #created = [];

  constructor(world) {
    this.#world = world;
  }

  async create(isWanted) {
    const [a, , c] = this.#world.machines;
    for (const [kind, dependency] of Object.entries(DEPENDENCIES).filter(([, each]) => isWanted(each))) {
      await dependency.create?.(this.#world, a, c);
      this.#created.push([kind, dependency]);
    }
    await sleep(5_000);
  }

  /** Through another node than c. Returns the terminal's plan. */
  async checkPlan(way) {
    const { change, line, button, values = {} } = WAYS[way];
    const [, b] = this.#world.machines;
    const { code, out, err } = await this.#world.robonet(`${line} --dry-run`, b);
    assert.equal(code, 0, out + err);
    const plans = { terminal: out + err, ...(button && { page: await preview(button, values, b) }) };
    for (const [client, plan] of Object.entries(plans)) {
      assert.doesNotMatch(plan, /Unknown:/);
      assert.deepEqual(contradictionsIn(plan), []);
      for (const [kind, { named }] of this.#created.filter(([, { changes }]) => changes.includes(change)))
        assert(named.test(plan), `${way}, ${client}: the plan does not name the ${kind}:\n${plan}`);
    }
    return plans.terminal;
  }

  async checkAnnounced(way, makeChange = () => this.#world.must(`${WAYS[way].line} --yes`)) {
    const [a] = this.#world.machines;
    const plan = await this.checkPlan(way);
    const before = (await statusOn(a)).problems;
    await makeChange();
    await sleep(75_000);
    const after = (await statusOn(a)).problems;
    assert.notDeepEqual(after, before);
    assert.deepEqual(unannouncedIn(plan, before, after), [], way);
  }
}

async function setUp(world) {
  await Owner.setUp(world, 3, 0);
  world.faults.begin(world.machines);
  const mesh = new Mesh(world);
  await mesh.create(({ isImmovable }) => !isImmovable);
  return mesh;
}

async function setUpWithImmovable(world) {
  const mesh = await setUp(world);
  await mesh.create(({ isImmovable }) => isImmovable);
  return mesh;
}

export const scenarios: Record<string, Scenario> = {
  async 'every plan names each dependency, and status reports only what a stop and a removal announced'(world) {
    const mesh = await setUp(world);
    const c = world.machines[2];
    // A node with data that cannot move is not retired at all.
    await mesh.checkPlan('retire');
    await mesh.create(({ isImmovable }) => isImmovable);
    for (const way of ['reboot', 'drain', 'readdress', 'close', 'bar']) await mesh.checkPlan(way);
    await mesh.checkAnnounced('shutdown', () => c.shutDown());
    await mesh.checkAnnounced('forget');
  },

  async 'a class, a label and a setting announce where apps run, who votes and what fails over'(world) {
    await Owner.setUp(world, 3, 0);
    const [a] = world.machines;
    await deployApp(world, 'wiki');
    await world.must('node label a room=attic');
    await deployApp(world, 'meter', 'needs: room=attic', 'deploy: {mode: global}');
    await deployApp(world, 'lab', 'needs: room=attic');
    if ((await a.api('volumes.list', { volume: 'wiki' }))[0].holder !== 'c')
      await world.must('volume move wiki --to c');
    world.faults.begin(world.machines);
    await sleep(10_000);
    const planOf = (line) => world.must(`${line} --dry-run`);
    assert.match(await planOf('node label b room=attic'), /New: meter starts on b/);
    assert.match(
      await planOf('node label a room-'),
      /Stops: meter stops on a[^]*At risk: lab stays on a, but cannot be changed/,
    );
    assert.doesNotMatch(await planOf('node drain c'), /wait for \w+ wiki/);
    assert.match(await planOf('node rename c den'), /would rename node c to den/);
    assert.match(await planOf('config set tasks false --node c'), /Stops: wiki does not run on c any more/);
    assert.doesNotMatch(await planOf('config set log_level notice'), /wiki|meter|vote/);

    const plan = await planOf('config set class edge --node c');
    assert.match(plan, /without the vote of c[^]*automatic failover ends for wiki/);
    const [, target] = /Moves: wiki moves from c to (\w)/.exec(plan);
    await world.must('config set class edge --node c');
    await sleep(60_000);
    assert.equal((await a.api('volumes.list', { volume: 'wiki' }))[0].holder, target);
    assert.match(
      await planOf('config set class server --node c'),
      /gives c a vote[^]*automatic failover begins for wiki/,
    );
  },

  async 'plans name what an offline voter hides, and what a stopped or an immovable app cannot do'(world) {
    await Owner.setUp(world, 3, 0);
    const [a, , c] = world.machines;
    await deployApp(world, 'wiki');
    if ((await a.api('volumes.list'))[0].holder !== 'a') await world.must('volume move wiki --to a');
    await world.must('node label c room=attic');
    await world.must('service run cam --needs room=attic --yes -- sleep 1000');
    await deployApp(world, 'pin', 'on: [b]');
    await world.must(`backup run ${BACKUP} --system-disk --every 24h --on c`);
    world.faults.begin(world.machines);
    await sleep(10_000);
    const outputOf = async (...words) => {
      const { out, err } = await world.robonet(words.length > 1 ? words : words[0], a);
      return out + err;
    };
    const planOf = (line) => outputOf(`${line} --dry-run`);

    const retirement = await planOf('node retire c');
    assert.match(retirement, /The retirement waits until you act: service cam cannot move/);
    assert.doesNotMatch(retirement, /Stops: cam/);
    assert.match(retirement, /reported as critical, until you end its schedule/);

    assert.doesNotMatch(await outputOf('app stop pin --yes'), /healthy/);
    assert.match(await planOf('app restart pin'), /^Nothing restarts[^]*would leave pin stopped/);
    assert.match(await planOf('config set tasks false --node b'), /pin is stopped, and no node can start it/);
    assert.doesNotMatch(await planOf('app start pin'), /No node can run/);
    await world.must('config set tasks false --node b');
    assert.match(await planOf('app start pin'), /No node can run pin now.*b: its setting `tasks` is false/);
    await outputOf('app start pin --yes');
    assert.match(await planOf('config unset tasks --node b'), /New: pin starts on b/);
    await world.must('config unset tasks --node b');

    const sentence = await outputOf('do', 'rename b to shed', '--dry-run');
    assert.match(sentence, /This will rename node b to shed/);
    assert.doesNotMatch(sentence, /would call/);
    await world.must('node rename c cellar');

    await c.shutDown();
    await sleep(20_000);
    const plan = await planOf('config set class edge --node a');
    assert.match(plan, /once cellar is back, without the vote of a/);
    assert.match(plan, /once cellar is back, automatic failover does not resume for wiki/);
    assert.doesNotMatch(await planOf('node label a room=hall'), /is back/);

    await world.must('node forget cellar --yes');
    assert.equal((await a.api('backups.list'))[0].host, 'cellar');
    await world.must(`backup run ${BACKUP} --on cellar --off --yes`);
  },

  async 'an app, a sentence and a command follow the renaming of their node, until another node takes its name'(world) {
    await Owner.setUp(world, 3, 0);
    const [a, , c] = world.machines;
    await deployApp(world, 'ledger', 'on: [c]');
    world.faults.begin(world.machines);
    await world.must('node rename c shop');
    await inject(world, 'reboot', c, 1_000);
    await sleep(20_000);
    await deployApp(world, 'ledger', 'on: [c]', 'user: "1000"');
    assert.equal(c.programs('ledger').length, 1);
    for (const sentence of ['shut down shop', 'reboot shop', 'drain shop']) {
      const typed = await world.robonet(['do', sentence, '--dry-run']);
      const { summary } = await a.api('language.plan', { sentence });
      for (const plan of [typed.out + typed.err, summary]) assert.match(plan, /ledger does not run while shop is off/);
    }
    assert.match(
      await world.must('node rename b c --dry-run'),
      /c no longer means shop. Write shop in the files of ledger/,
    );
    await world.must('node rename b c');
    await sleep(10_000);
    await world.must('node rename c den');
    await sleep(5_000);
    assert.deepEqual(
      (await a.api('act', { action: 'reboot', on: ['c'], dryRun: true })).targets.map(({ name }) => name),
      ['den'],
    );
    await assert.rejects(deployApp(world, 'ledger', 'on: [c]'), /c is a former name of den/);
  },

  async 'a sentence blames no healthy node for the copy that an offline node misses'(world) {
    await Owner.setUp(world, 3, 0);
    await deployApp(world, 'wiki');
    await sleep(10_000);
    const [{ holder }] = await world.machines[0].api('volumes.list');
    const standby = world.machines.find(({ name }) => name !== 'a' && name !== holder);
    world.faults.begin(world.machines);
    await world.must(`config set class edge --node ${standby.name}`);
    const outage = inject(world, 'power-cut', standby, 100_000);
    await sleep(10_000);
    await world.must('app restart wiki --yes');
    await sleep(75_000);
    const { out } = await world.robonet(['do', 'is everything ok?']);
    assert.match(out, new RegExp(`${standby.name} is offline`));
    assert.doesNotMatch(out, /volume-lagging/);
    await outage;
  },

  async 'a plan knows that the nodes of one shutdown cannot take over from each other'(world) {
    await Owner.setUp(world, 3, 0);
    await deployApp(world, 'wiki');
    await sleep(5_000);
    const planOf = async (targets) => {
      const { out, err } = await world.robonet(`shutdown ${targets} --dry-run`);
      return out + err;
    };
    const whole = await planOf('--all');
    assert.match(whole, /Stops: the whole mesh is off[^]*Stops: wiki does not run/);
    assert.doesNotMatch(whole, /Moves:|At risk:/);
    await world.must('voters remove c --yes');
    const { holder } = (await world.machines[0].api('volumes.list'))[0];
    const pair = await planOf(holder === 'c' ? '--on c --on a --on b' : '--on a --on b');
    assert.match(pair, /Stops: wiki does not run/);
    assert.doesNotMatch(pair, /Moves:/);
  },

  async 'retiring the last but one node says that one copy remains, and repeats its losses at the end'(world) {
    await Owner.setUp(world, 2, 0);
    const [a] = world.machines;
    await deployApp(world, 'wiki');
    if ((await a.api('volumes.list'))[0].holder === 'b') await world.must('volume move wiki --to a');
    await world.must(`backup run ${BACKUP} --system-disk --every 24h --on b`);
    world.faults.begin(world.machines);
    await sleep(5_000);
    const { out, err } = await world.robonet('node retire b --yes', a);
    assert.match(out, /b is no longer a member/);
    assert.match(err, /the volumes of wiki keep only one copy/);
    assert.match(err.trim().split('\n').at(-1), /^Lost: /);
  },

  async 'a retirement stops at a loss that appeared after its plan, until a new plan names it'(world) {
    await Owner.setUp(world, 2, 0);
    const [a, b] = world.machines;
    writeFileSync(`${SHARED_FOLDER}/password`, 'quince');
    world.faults.begin(world.machines);
    const { start } = Control.prototype;
    let isPlanned = false;
    let isSet = false;
    Control.prototype.start = async function (...all) {
      if (all[0].kind !== 'tasks.retire') return start.apply(this, all);
      Control.prototype.start = start;
      isPlanned = true;
      while (!isSet) await sleep(100);
      return start.apply(this, all);
    };
    const retiring = world.robonet('node retire b --yes', a);
    assert(await world.until(() => isPlanned, 30_000, 100));
    await world.must(`secret set late --file ${SHARED_FOLDER}/password --on b`);
    isSet = true;
    const stopped = await retiring;
    assert.match(stopped.err, /more than its plan said: only b can decrypt the secret late/);
    assert.equal(stopped.code, 77);
    assert.equal((await b.api('status')).state, 'member');
    const { code, err } = await world.robonet('node retire b --yes', a);
    assert.match(err, /Lost: only b can decrypt the secret late/);
    assert.equal(code, 0);
  },

  async 'setting a secret for another node says which node loses it'(world) {
    await Owner.setUp(world, 2, 0);
    writeFileSync(`${SHARED_FOLDER}/password`, 'quince');
    const line = `secret set db --file ${SHARED_FOLDER}/password --on`;
    await world.must(`${line} b`);
    for (const words of ['a --dry-run', 'a']) {
      const { out, err } = await world.robonet(`${line} ${words}`);
      assert.match(out + err, /replaces the present value of db[^]*b will no longer be able to read db/);
    }
  },

  async 'status reports only what a retirement announced (long)'(world) {
    await (await setUp(world)).checkAnnounced('retire');
  },

  ...Object.fromEntries(
    ['drain', 'close', 'bar'].map((way) => [
      `status reports only what \`node ${way}\` announced (long)`,
      async (world) => (await setUpWithImmovable(world)).checkAnnounced(way),
    ]),
  ),
};
