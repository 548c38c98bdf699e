/** The values and files of an app are encrypted, and it starts, moves and returns wherever it would without that. */
import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import { Encryption } from '#agent/features/deploy/services/cluster/encryption.ts';
import { Library } from '#agent/features/deploy/images/library.ts';
import { Guests } from '#agent/features/deploy/services/guests/guests.ts';
import { StoredDataKeys } from '#agent/features/security/secrets/data-keys.ts';
import { IMAGE } from '../app.ts';
import { SHARED_FOLDER } from '../os/files.ts';
import { sleep } from '../os/time.ts';
import { BACKUP, Owner } from '../owner.ts';
import { inFeature, revealedBy } from '../remote-device.ts';
import type { Scenario, World } from '../world.ts';

const FOLDER = `${SHARED_FOLDER}/shares`;
const PLANTED = { variable: 'kim;quince-one', argument: 'quince-two', file: 'word: quince-three' };
const BACK_UP = `backup run ${BACKUP} --system-disk`;

/** Returns the files of the project. A host path makes the app protected. */
function project(on: string, more: object = {}): Record<string, string> {
  const web = {
    image: IMAGE,
    restart: 'always',
    environment: { USER: PLANTED.variable, TZ: 'UTC' },
    command: ['serve', PLANTED.argument],
    volumes: ['./app.conf:/app.conf:ro'],
    ...more,
  };
  return { 'compose.yaml': JSON.stringify({ services: { web }, 'x-robonet': { on: [on] } }), 'app.conf': PLANTED.file };
}

async function up(world: World, files: Record<string, string>): Promise<void> {
  mkdirSync(FOLDER, { recursive: true });
  for (const [name, text] of Object.entries(files)) writeFileSync(`${FOLDER}/${name}`, text);
  await world.must(`app up ${FOLDER} --yes`);
}

const runsOn = (world: World, machine) =>
  world.until(() => machine.programs('shares')[0]?.context.environment.USER === PLANTED.variable);
const storedOn = (machine) =>
  inFeature(machine, 'services', ({ store }) => store.local.get('trusted/definitions/shares').value.spec);
const keysOn = (machine) =>
  inFeature(machine, 'services', ({ store }) => store.local.get('trusted/sealings/shares').value.keys);

/** Replaces members of a class while `work` runs. */
async function patched(prototype: object, members: object, work: () => Promise<unknown>): Promise<void> {
  const before = Object.getOwnPropertyDescriptors(prototype);
  Object.defineProperties(prototype, Object.getOwnPropertyDescriptors(members));
  await work().finally(() => Object.defineProperties(prototype, before));
}

/** Returns the texts of the files that `work` puts into the object store. */
async function uploadedBy(work: () => Promise<unknown>): Promise<string> {
  const { putFiles } = Library.prototype;
  const texts: string[] = [];
  const recording = {
    putFiles(files, dryRun) {
      if (!dryRun) texts.push(...files.map(({ content }) => atob(content ?? '')));
      return putFiles.call(this, files, dryRun);
    },
  };
  await patched(Library.prototype, recording, work);
  assert(texts.length > 0);
  return texts.join();
}

const holdsKey = async (machine) => {
  const keys = await keysOn(machine);
  return inFeature(machine, 'services', async ({ use }) => {
    const { dataKeys } = await use('secrets');
    return keys.some((key) => dataKeys.get(key) !== undefined);
  });
};

/** Deploys a target without a key, and returns the app's view afterwards. */
async function changeWithoutKey(world: World, machine, target: object) {
  const { id } = await machine.apiWithoutKey('services.deploy', { name: 'shares', target });
  const isDone = async () => (await machine.api('services.deployment', { name: 'shares', id })).phase === 'done';
  assert(await world.until(isDone), JSON.stringify(target));
  return (await world.machines[0].api('services.list'))[0];
}

export const scenarios: Record<string, Scenario> = {
  async 'a node that keeps no key changes an unprotected app without borrowing its key'(world) {
    const owner = await Owner.setUp(world, 4, 0);
    const [a, , , d] = world.machines;
    const change = (target) => changeWithoutKey(world, d, target);
    await up(world, project('a', { environment: { USER: 'earlier' } }));
    await up(world, project('a'));
    for (const kind of ['stop', 'start', 'restart']) await change({ kind });
    assert.equal((await change({ kind: 'rollback' })).spec.containers.web.environment.USER, 'earlier');
    await up(world, project('a'));
    const [before] = await a.api('services.list');
    await owner.pushImage(IMAGE, 'newer');
    assert.notEqual(
      (await change({ kind: 'update' })).spec.containers.web.pin.digest,
      before.spec.containers.web.pin.digest,
    );
    await change({ kind: 'place', node: 'b' });
    assert(await runsOn(world, world.machines[1]));
    assert.deepEqual(await d.apiWithoutKey('services.catalog-updates'), []);
    await d.apiWithoutKey('services.delegate-updates', { name: 'shares', dryRun: true });

    await world.must('service update shares --env SET=quince-four');
    const own = { kind: 'compose', source: { files: project('a', { command: ['serve', 'own'] }) } };
    await assert.rejects(d.apiWithoutKey('services.plan', { name: 'shares', target: own }), /only an admin may/);
    assert.equal(await holdsKey(d), false);
  },

  async "a node that keeps no key shows a catalogue's update, and needs an approval to install it"(world) {
    await Owner.setUp(world, 4, 0);
    const d = world.machines[3];
    const { 'compose.yaml': compose, ...files } = project('a');
    const lines = Object.entries(JSON.parse(compose)).map(([key, value]) => `${key}: ${JSON.stringify(value)}\n`);
    await up(world, { ...files, 'compose.yaml': `${lines.join('')}x-catalog: {app: store/shares, base: ''}\n` });
    const images = { web: `${IMAGE}-next` };
    const update = { compose, variables: {}, images, changesSettings: false, kept: [] };
    for (const machine of world.machines)
      await inFeature(machine, 'catalog', async ({ use }) => {
        await use('catalog');
        (await use('services')).provideCatalogUpdates(async () => update);
      });
    assert.deepEqual((await d.apiWithoutKey('services.catalog-updates'))[0].images, images);
    const plan = d.apiWithoutKey('services.plan', { name: 'shares', target: { kind: 'update' } });
    await assert.rejects(plan, ({ lacking }) => /private files of shares/.test(lacking.rights[0].action));
    assert.equal(await holdsKey(d), false);
  },

  async 'a confirmed node continues a pinned app after all voters have died'(world) {
    await Owner.setUp(world, 4, 0);
    const [a, b, c, d] = world.machines;
    await world.must('node confirm d');
    await up(world, project('a'));
    world.faults.begin(world.machines);
    for (const machine of [a, b, c]) machine.powerCut();
    await sleep(40_000);
    const { id } = JSON.parse(await world.must('voters repair --dry-run --json', d));
    await world.must(`voters repair --confirm ${id}`, d);
    await sleep(10_000);
    assert.equal((await d.api('services.list'))[0].spec.containers.web.environment.USER, PLANTED.variable);
  },

  async 'app run uploads the files of an inactive service encrypted'(world) {
    await Owner.setUp(world, 1, 0);
    const tools = { image: IMAGE, profiles: ['tools'], volumes: ['./app.conf:/app.conf:ro'] };
    const files = project('a');
    const compose = JSON.parse(files['compose.yaml']);
    await up(world, {
      ...files,
      'compose.yaml': JSON.stringify({ ...compose, services: { ...compose.services, tools } }),
    });
    const { prepare } = Guests.prototype;
    let mounted;
    const recording = {
      async prepare(...input) {
        const guest = await prepare.apply(this, input);
        const { containers, bundles } = guest.workload.group;
        mounted = bundles[containers.tools.spec.mounts[0].source];
        return guest;
      },
    };
    const run = () => patched(Guests.prototype, recording, () => world.robonet('app run shares tools -- true'));
    assert.doesNotMatch(await uploadedBy(run), /quince/);
    assert.equal(atob(mounted[0].content), PLANTED.file);
  },

  async 'a node that keeps no key reveals no value, and still requests changes of a protected app'(world) {
    await Owner.setUp(world, 4, 0);
    const [a, b, c, d] = world.machines;
    const files = project('a', { privileged: true });
    await up(world, files);
    assert.deepEqual(await revealedBy(a, PLANTED), Object.keys(PLANTED));

    const plan = (target) => d.apiWithoutKey('services.plan', { name: 'shares', target });
    const { version } = await plan({ kind: 'place', node: 'a' });
    const same = await plan({ kind: 'compose', source: { files } });
    assert.deepEqual([same.version, same.change, same.needsApproval], [version, 'unchanged', false]);
    const [{ spec }] = await d.apiWithoutKey('services.definitions');
    const { request } = await d.apiWithoutKey('services.apply', { name: 'shares', spec: { ...spec, on: ['b'] } });
    await sleep(1_000);
    for (const machine of [b, d])
      assert.doesNotMatch(JSON.stringify(await machine.apiWithoutKey('request', { request })), /quince/);
    for (const voter of [b, c])
      assert.doesNotMatch((await voter.apiWithoutKey('request', { request })).what, /cannot decrypt/);
    await world.must(`approve ${request} --yes`, a);
    assert(await runsOn(world, b));
    assert.deepEqual(await revealedBy(d, PLANTED), []);
  },

  async 'a backup and a restore through a node that keeps no key leave no value in the store'(world) {
    await Owner.setUp(world, 4, 0);
    const [a, , , d] = world.machines;
    await up(world, project('a', { privileged: true }));
    await world.must(BACK_UP, d);
    await world.must('app down shares --yes');
    const stored: unknown[] = [];
    await inFeature(d, 'services', ({ store }) =>
      store.onChange('trusted/definitions/', () => stored.push(store.local.get('trusted/definitions/shares'))),
    );
    assert.doesNotMatch(
      await uploadedBy(() => world.must(`backup restore shares --from ${BACKUP} --yes`, d)),
      /quince/,
    );
    assert(await runsOn(world, a));
    assert.match(JSON.stringify(stored), /sealed/);
    assert.doesNotMatch(JSON.stringify(stored), /quince/);
  },

  async 'a pinned app moves without its files after its node has died'(world) {
    await Owner.setUp(world, 4, 0);
    const [a, , , d] = world.machines;
    await up(world, project('a'));
    a.powerCut();
    await sleep(30_000);
    const [{ spec }] = await d.apiWithoutKey('services.definitions');
    await d.apiWithoutKey('services.apply', { name: 'shares', spec: { ...spec, on: ['d'] } });
    assert(await runsOn(world, d));
  },

  async 'a node waits for the key of an app that has only files'(world) {
    await Owner.setUp(world, 4, 0);
    const onlyFiles = { environment: undefined, command: undefined };
    await up(world, project('a', onlyFiles));
    const { share } = StoredDataKeys.prototype;
    const slowly = {
      share(...input) {
        return sleep(8_000).then(() => share.apply(this, input));
      },
    };
    const states = new Set<string>();
    const watch = async () => {
      const [{ replicas }] = await world.machines[0].api('services.list');
      for (const { state } of replicas) states.add(state);
      return world.machines[3].programs('shares').length > 0;
    };
    await patched(StoredDataKeys.prototype, slowly, () =>
      Promise.all([up(world, project('d', onlyFiles)), world.until(watch)]),
    );
    assert(!states.has('failing'));
    assert.equal(world.machines[3].programs('shares').length, 1);
  },

  async 'a node gets the key again if it was wrapped for a key that the node has lost'(world) {
    await Owner.setUp(world, 4, 0);
    const [a, , , d] = world.machines;
    await up(world, project('a', { privileged: true }));
    const path = `trusted/data-keys/${(await keysOn(a))[0]}`;
    await inFeature(a, 'secrets', ({ store, members }) => {
      const { readers, ...rest } = store.local.get(path).value;
      return store.put(path, { ...rest, readers: [...readers, { ...readers[0], aid: members.find('d').aid }] });
    });
    await up(world, project('d', { privileged: true }));
    assert(await runsOn(world, d));
  },

  async 'an app starts again after its stored key was deleted'(world) {
    await Owner.setUp(world, 1, 0);
    const [a] = world.machines;
    await up(world, project('a'));
    const [key] = await keysOn(a);
    await inFeature(a, 'secrets', ({ store }) => store.delete(`trusted/data-keys/${key}`));
    await sleep(5_000);
    a.powerCut();
    a.powerOn();
    await sleep(30_000);
    await world.must('app restart shares --yes');
    assert(await runsOn(world, a));
  },

  async 'the second of two nodes keeps the key of an app that is pinned to the only voter'(world) {
    await Owner.setUp(world, 2, 0);
    await up(world, project('a'));
    assert((await revealedBy(world.machines[1], PLANTED)).includes('variable'));
  },

  async 'a running app is encrypted without a restart or an event, and starts without a quorum'(world) {
    await Owner.setUp(world, 3, 0);
    const [a, b] = world.machines;
    await patched(Encryption.prototype, { isEnabled: false }, async () => {
      await up(world, project('b'));
      await sleep(120_000);
    });
    assert.equal((await storedOn(a)).sealed, undefined);
    const [program] = b.programs('shares');
    const events = async () => (await world.must('timeline')).match(/service shares.* was /g).length;
    const before = await events();
    assert(await world.until(async () => (await storedOn(a)).sealed !== undefined));
    await sleep(60_000);
    assert.deepEqual([b.programs('shares')[0] === program, await events()], [true, before]);
    assert.match(await world.must(`app up ${FOLDER} --yes`), /unchanged|up to date|no change/i);

    for (const machine of world.machines) machine.powerCut();
    b.powerOn();
    assert(await runsOn(world, b));
    for (const machine of world.machines.filter((each) => each !== b)) machine.powerOn();
  },

  async 'a backup keeps an app whose key is lost, and the app returns from it or from its files'(world) {
    await Owner.setUp(world, 1, 0);
    const [a] = world.machines;
    await up(world, project('a'));
    await world.must(BACK_UP);
    const { get, readers } = StoredDataKeys.prototype;
    const lost: string[] = [];
    const withoutLost = {
      get(name) {
        return lost.includes(name) ? undefined : get.call(this, name);
      },
      readers(name) {
        return lost.includes(name) ? [] : readers.call(this, name);
      },
    };
    await patched(StoredDataKeys.prototype, withoutLost, async () => {
      for (const line of [`backup restore shares --from ${BACKUP} --yes`, `app up ${FOLDER} --yes`]) {
        // A node that runs the app has its key in a file, so a key is lost only where nothing runs.
        await world.must('app stop shares --yes');
        lost.push(...(await keysOn(a)));
        a.powerCut();
        a.powerOn();
        await sleep(30_000);
        const { code, out, err } = await world.robonet(BACK_UP);
        assert.match(`${code} ${out}${err}`, /^[1-9][^]*cannot decrypt the definition of shares/);
        await world.must(line);
        await world.must('app restart shares --yes');
        assert(await runsOn(world, a));
      }
    });
  },
};
