/** The jobs that an owner completes on the page of an app, of a catalogue's entry and of a node. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { mkdirSync, writeFileSync } from 'node:fs';
import { Readable } from 'node:stream';
import { features } from '#agent/features.ts';
import { DeviceSession } from '#agent/features/interfaces/ui/device-session.ts';
import { Devices } from '#agent/features/interfaces/ui/devices.ts';
import { Pages } from '#agent/features/interfaces/ui/pages.ts';
import { SESSION_MS, signSession } from '#agent/platform/authority/session.ts';
import { createNodeCrypto } from '#core/node/crypto.ts';
import { formatPublicKey } from '#mesh/driver/operator-key.ts';
import { IMAGE } from '../app.ts';
import { inject } from '../faults.ts';
import { SHARED_FOLDER } from '../os/files.ts';
import { sleep } from '../os/time.ts';
import { Owner } from '../owner.ts';
import { inFeature } from '../remote-device.ts';
import type { Scenario } from '../world.ts';

/** Pairs a browser, and returns a function that opens its session in an agent. */
async function pair({ machines: [founder] }, role) {
  const crypto = createNodeCrypto();
  const pairOfKeys = crypto.signKey(randomBytes(32));
  const key = formatPublicKey(pairOfKeys.publicKey);
  await founder.api('approvals.add-operator', { name: role, role: role === 'manager' ? 'user' : role, key });
  await founder.api('ui.add-device', { key, role, isConfirmed: true });
  await sleep(5_000);
  const signer = { publicKey: pairOfKeys.publicKey, sign: async (message) => crypto.sign(pairOfKeys, message) };
  return async (platform) => {
    const session = new DeviceSession(platform, new Devices(platform), key);
    session.token = await signSession(signer, platform.node.status().self.aid, Date.now() + SESSION_MS);
    return session;
  };
}

async function adminSession({ api }, calls) {
  const call = (method, input, options) => {
    calls.push({ method, input });
    return api.call(method, input, options);
  };
  const status = () => api.call('status', {});
  return { client: { ...api, call }, roleFor: () => 'admin', status, whileReachable: (load) => load };
}

/** Calls `work` with the blocks of a page, and with a function that finds the action of a button. */
function onPage(machine, route, work = ({ blocks }) => blocks, sessionOf = adminSession) {
  return inFeature(machine, 'ui', async (platform) => {
    const { signal } = platform;
    const calls = [];
    const session = await sessionOf(platform, calls);
    const pages = await Pages.load(session, features);
    const { blocks } = await pages.render(route, signal);
    const buttons = blocks
      .flatMap((block) => [block, ...(block.rows ?? []), ...(block.notices ?? [])])
      .flatMap(({ actions = [] }) => actions);
    const actionOf = (label) =>
      pages.findAction({ route, id: buttons.find((each) => each.label === label).id }, signal);
    return work({ blocks, buttons, actionOf, api: session.client, calls });
  });
}

const press = (machine, route, label, sessionOf?) =>
  onPage(
    machine,
    route,
    async ({ actionOf, api }) => {
      const action = await actionOf(label);
      return action.run({ api, values: {}, plan: (await action.preview({})).id, progress() {} });
    },
    sessionOf,
  );

/** Asserts that a viewer has none of these buttons, and that the agent refuses their call. */
const assertViewerCannot = (machine, route, viewer, labels, [method, input]) =>
  onPage(
    machine,
    route,
    async ({ buttons, api }) => {
      assert(!buttons.some(({ label }) => labels.includes(label)));
      await assert.rejects(api.call(method, input), /needs the role admin/);
    },
    viewer,
  );

const rowsOf = (blocks, title) =>
  blocks.find((block) => block.title === title).rows.map(({ cells }) => cells.map((cell) => cell?.text ?? cell));

function writeCompose(folder, name, text) {
  mkdirSync(`${SHARED_FOLDER}/${folder}`, { recursive: true });
  writeFileSync(`${SHARED_FOLDER}/${folder}/${name}`, text);
  return `${SHARED_FOLDER}/${folder}`;
}

const shop = (settings) =>
  writeCompose(
    'shop',
    'compose.yaml',
    `services: {db: {image: ${IMAGE}, restart: always, volumes: ['data:/data']}}
volumes: {data: {}}
x-robonet: ${settings}`,
  );

const FILES = { panel: 'app-files', item: 'shop/data' };
const upload = (api, path, text, volume = 'shop/data') =>
  api.call(
    'volumes.write-file',
    { volume, path, bytes: text.length, replace: true },
    { body: Readable.from([Buffer.from(text)]) },
  );

async function download({ actionOf }) {
  const { open } = (await actionOf('Download')).opens({}).download;
  return Buffer.concat(await Array.fromAsync(open(new AbortController().signal))).toString();
}

export const scenarios: Record<string, Scenario> = {
  async "an app's files: a manager uploads and edits one through another node, and overwrites no newer change"(world) {
    await Owner.setUp(world, 2, 0);
    await world.must(`app up ${shop('{on: [b]}')} --yes`);
    const [a] = world.machines;
    const manager = await pair(world, 'manager');
    const asManager = (work, route = FILES) => onPage(a, route, work, manager);
    await asManager(({ api }) => upload(api, 'settings', 'one\r\n'));
    const { snapshot } = await a.api('volumes.take-snapshot', { volume: 'shop' });

    await asManager(async ({ actionOf, buttons, api }) => {
      assert.deepEqual(
        buttons.map(({ label }) => label),
        ['Download', 'Edit'],
      );
      const edit = await actionOf('Edit');
      const opened = Object.fromEntries((await edit.form()).map(({ name, value }) => [name, value]));
      const values = { ...opened, text: 'two\n' };
      const { id: plan, differences } = await edit.preview(values);
      assert.deepEqual(differences[0].lines, ['-one', '+two']);
      assert.match((await edit.run({ api, values, plan, progress() {} })).message, /^Saved settings/);
      const stale = { api, values: { ...opened, text: 'three\n' }, plan, progress() {} };
      await assert.rejects(edit.run(stale), /has changed since it was opened/);
    });
    assert.equal(await asManager(download), 'two\r\n');
    assert.equal(await asManager(download, { ...FILES, section: snapshot }), 'one\r\n');
  },

  async "an app's files: a viewer opens none, and a manager none of an app with a grant or a reservation"(world) {
    await Owner.setUp(world, 2, 0);
    await world.must(`app up ${shop('{on: [b], volumes: {data: {copies: 1}}}')} --yes`);
    const granted = `services: {db: {image: ${IMAGE}, restart: always, cap_add: [NET_ADMIN], volumes: ['data:/data']}}
volumes: {data: {}}
x-robonet: {on: [b]}`;
    await world.must(`app up ${writeCompose('router', 'compose.yaml', granted)} --yes`);
    const [a] = world.machines;
    const manager = await pair(world, 'manager');
    const viewer = await pair(world, 'viewer');
    const data = { panel: 'apps', item: 'shop', section: 'data' };
    assert.match(JSON.stringify(await onPage(a, data, undefined, manager)), /app-files/);
    assert.doesNotMatch(JSON.stringify(await onPage(a, data, undefined, viewer)), /app-files/);

    const assertClosed = (sessionOf, service, refusal) =>
      inFeature(a, 'ui', async (platform) => {
        const { client } = await sessionOf(platform);
        const file = { volume: `${service}/data`, path: 'a' };
        for (const method of ['volumes.files', 'volumes.read-file'])
          await assert.rejects(async () => Array.fromAsync(client.stream(method, file)), refusal);
        await assert.rejects(upload(client, 'a', 'text', file.volume), refusal);
      });
    await assertClosed(viewer, 'shop', /needs the role admin/);
    await assertClosed(manager, 'router', /only an admin may open the files of router/);
    await onPage(a, FILES, ({ api }) => assert.rejects(upload(api, 'a', 'text'), /has no snapshots/), manager);
    await world.must('ui reserve shop');
    await sleep(5_000);
    await assertClosed(manager, 'shop', /an admin has reserved shop/);
  },

  async "an app's files: the notice of lost changes opens the files that were set aside"(world) {
    const owner = await Owner.setUp(world, 2, 0);
    const manager = await pair(world, 'manager');
    assert(await owner.join(await world.addMachine()));
    for (const name of ['b', 'c']) await world.must(`voters add ${name}`);
    await sleep(30_000);
    const app = Object.assign(world.addApp(), { extras: 'x-robonet: {failover: always}\n' });
    assert(await owner.deploy(app));
    await sleep(10_000);
    await inject(world, 'unplug', app.holder, 90_000);
    await sleep(60_000);

    const [a] = world.machines;
    const asManager = (route, work?) => onPage(a, route, work, manager);
    const notices = (await asManager({ panel: 'apps' })).flatMap((block) => block.notices ?? []);
    const { link } = notices.find((notice) => notice.link?.label === 'Open the files that were set aside');
    assert.match(link.section, /-unreplicated$/);
    const [{ rows }] = await asManager(link);
    const routes = rows.map(({ cells }) => cells[0].link);
    const pages = await Array.fromAsync(routes, (route) => asManager(route));
    assert.match(JSON.stringify(pages), /"Files that were set aside/);
    const withFile = routes[pages.findIndex(([, table]) => table.rows.length > 0)];
    assert.notEqual(await asManager(withFile, download), '');
  },

  async "an app's files: only an admin has the button that deletes a removed app's data"(world) {
    await Owner.setUp(world, 2, 0);
    await world.must(`app up ${shop('{}')} --yes`);
    const [a] = world.machines;
    await onPage(a, FILES, ({ api }) => upload(api, 'note', 'kept'));
    await world.must('app down shop --yes');
    await sleep(10_000);
    const route = { panel: 'apps', item: 'shop' };
    assert.equal(await onPage(a, FILES, download), 'kept');
    const labels = await onPage(
      a,
      route,
      ({ buttons }) => buttons.map(({ label }) => label),
      await pair(world, 'manager'),
    );
    assert.deepEqual(labels, ['Reinstall']);
    const { steps } = await onPage(a, route, async ({ actionOf }) => (await actionOf('Delete its data')).preview({}));
    assert.match(steps[0], /delete the volumes of shop/);
  },

  async "an app's page shows the last and next run of a scheduled command, and runs it"(world) {
    await Owner.setUp(world, 2, 0);
    await world.must(`app up ${shop("{on: [b], schedules: {dump: {cron: '0 3 1 1 *', command: dump}}}")} --yes`);
    const [a, b] = world.machines;
    const route = { panel: 'apps', item: 'shop' };
    const row = async () => rowsOf(await onPage(a, route), 'Scheduled commands')[0].join('|');
    await sleep(10_000);
    assert.match(await row(), /^dump\|never\|Jan 1, \d+ 03:00/);

    b.workloads.manager.jobOutcome = { code: 1, output: 'connection refused', durationMs: 5_000 };
    const failure = await press(a, route, 'Run now');
    assert.deepEqual(failure, { message: 'dump has failed: connection refused (exit code 1)', tone: 'critical' });
    b.workloads.manager.jobOutcome = { code: 0, output: '', durationMs: 5_000 };
    assert.equal((await press(a, route, 'Run now')).message, 'dump has succeeded.');
    assert.match(await row(), /^dump\|succeeded today/);
    assert.equal(b.workloads.manager.jobs.length, 2);
  },

  async 'a manager runs a scheduled command, also from the notice of its failure, and a viewer cannot'(world) {
    await Owner.setUp(world, 2, 0);
    await world.must(`app up ${shop("{on: [b], schedules: {dump: {cron: '0 3 1 1 *', command: dump}}}")} --yes`);
    const [a, b] = world.machines;
    const manager = await pair(world, 'manager');
    const viewer = await pair(world, 'viewer');
    const route = { panel: 'apps', item: 'shop' };
    b.workloads.manager.jobOutcome = { code: 1, output: 'connection refused', durationMs: 5_000 };
    assert.match((await press(a, route, 'Run now', manager)).message, /^dump has failed/);
    await sleep(60_000);

    const call = ['services.run-schedule', { name: 'shop', schedule: 'dump' }];
    await assertViewerCannot(a, route, viewer, ['Run now', 'Run it now'], call);
    b.workloads.manager.jobOutcome = { code: 0, output: '', durationMs: 5_000 };
    assert.equal((await press(a, route, 'Run it now', manager)).message, 'dump has succeeded.');
    assert.equal(b.workloads.manager.jobs.length, 2);
    await sleep(60_000);
    assert.doesNotMatch(await world.must('status'), /scheduled command/);
  },

  async 'sentinel undo takes back what a scheduled command wrote when a member without a key ran it'(world) {
    await Owner.setUp(world, 2, 0);
    const [, b] = world.machines;
    const compose = `services: {db: {image: ${IMAGE}, restart: always, volumes: ['data:/data']}}
volumes: {data: {}}
x-robonet: {on: [b], schedules: {dump: {cron: '0 3 1 1 *', command: dump}}}`;
    const target = { kind: 'compose', source: { files: { 'compose.yaml': compose } } };
    await b.apiWithoutKey('services.deploy', { name: 'shop', target });
    assert(await world.until(() => b.programs('shop').length === 1));
    const files = () => b.programs('shop')[0].context.volumes.get('/data');
    await b.inAgent(() => files().write('dump', 'good'));
    await sleep(120_000);

    await b.apiWithoutKey('services.run-schedule', { name: 'shop', schedule: 'dump' });
    await b.inAgent(() => files().write('dump', 'spoiled'));
    await sleep(10_000);
    await world.must('sentinel undo b --since 1m --yes');
    assert(await world.until(() => b.programs('shop').length === 1 && files().read('dump') === 'good'));
  },

  async "a manager's button and a sentence each take a snapshot, which outlasts later writes"(world) {
    await Owner.setUp(world, 2, 1);
    const [a, b] = world.machines;
    const manager = await pair(world, 'manager');
    const viewer = await pair(world, 'viewer');
    const route = { panel: 'apps', item: 'app1', section: 'data' };
    const requested = async () => (await world.must('volume snapshots app1')).match(/^\S+(?= .*on request)/gm) ?? [];
    await assertViewerCannot(a, route, viewer, ['Take a snapshot'], ['volumes.take-snapshot', { volume: 'app1' }]);
    await a.api('volumes.take-snapshot', { volume: 'app1', dryRun: true });
    assert.deepEqual(await requested(), []);

    for (const machine of [a, b])
      assert.match((await press(machine, route, 'Take a snapshot', manager)).message, /^Took a snapshot of app1/);
    assert.match(await world.must('do snapshot app1 --yes'), /Took a snapshot of app1/);
    const taken = await requested();
    assert.equal(taken.length, 3);
    await sleep(120_000);
    assert.deepEqual(await requested(), taken);
  },

  async 'snapshots on request and those from before restores never evict each other'(world) {
    const owner = await Owner.setUp(world, 2, 1);
    const [a] = world.machines;
    const volume = 'app1';
    const take = () => a.api('volumes.take-snapshot', { volume });
    const listed = async () => (await a.api('volumes.snapshots', { volume })).map(({ id }) => id);
    const { snapshot: first } = await take();
    await sleep(30_000);
    const { snapshot: second } = await take();
    await sleep(5_000);
    for (let count = 0; count < 12; count++) {
      assert(await owner.rewind(world.apps[0], `volume restore app1 --snapshot ${first} --yes`));
      await sleep(20_000);
    }
    const undos = (await listed()).filter((id) => id.endsWith('-undo'));
    assert.equal(undos.length, 12);
    await sleep(120_000);
    const copies = (await a.api('volumes.snapshots', { volume })).find(({ id }) => id === second);
    assert.deepEqual(copies?.nodes.toSorted(), ['a', 'b']);

    for (let count = 2; count < 10; count++) assert.equal((await take()).displaced, null);
    assert.match((await world.robonet('do snapshot app1 --dry-run')).err, /this one replaces the snapshot of/);
    assert.equal((await take()).displaced, second);
    for (let count = 0; count < 31; count++) await take();
    await sleep(120_000);
    const left = await listed();
    assert.deepEqual(
      [first, ...undos].filter((id) => !left.includes(id)),
      [],
    );
    assert.equal((await a.api('volumes.snapshots', { volume })).filter(({ isRequested }) => isRequested).length, 10);
  },

  async 'no snapshot is taken of what a version on trial has written'(world) {
    const owner = await Owner.setUp(world, 1, 1);
    const [a] = world.machines;
    const update = owner.deploy(world.apps[0], 'exits');
    const isOnTrial = () =>
      inFeature(a, 'volumes', ({ store }) => store.local.list('').entries.some(({ value }) => value?.trial != null));
    assert(await world.until(isOnTrial, 60_000, 100));
    await sleep(500);
    await assert.rejects(a.api('volumes.take-snapshot', { volume: 'app1' }), /app1 is being updated/);
    await update;
  },

  async 'the Install form leaves an app with kept data its old password'(world) {
    await Owner.setUp(world, 1, 0);
    const [a] = world.machines;
    const entry = `services: {web: {image: ${IMAGE}, environment: {ADMIN_PASSWORD: casaos}, volumes: ['/DATA/AppData/diary/data:/data']}}
x-casaos: {title: Diary}`;
    writeCompose('store/Apps/diary', 'docker-compose.yml', entry);
    await world.must(`app catalog add ${SHARED_FOLDER}/store`);
    await world.must('app install diary --set ADMIN_PASSWORD=Quince2031x --yes');
    await world.must('app down diary');
    const envFor = (name) =>
      onPage(a, { panel: 'catalog', item: 'diary' }, async ({ actionOf, calls }) => {
        assert((await actionOf('Reinstall')).primary);
        const install = await actionOf('Install');
        const values = {
          ...Object.fromEntries((await install.form()).map((each) => [each.name, each.value])),
          'app name': name,
        };
        const checked = calls.length;
        await install.preview(values);
        const { target } = calls.slice(checked).find(({ method }) => method === 'services.check').input;
        return [target.source.files['.env'], values.ADMIN_PASSWORD];
      });
    assert.equal((await envFor('diary'))[0], 'ADMIN_PASSWORD="Quince2031x"\n');
    const [env, proposed] = await envFor('second');
    assert.equal(env, `ADMIN_PASSWORD="${proposed}"\n`);
  },

  async "a dead node's page shows its problem and the app that waits, and no other voter is shut down"(world) {
    await Owner.setUp(world, 3, 0);
    await world.must(`app up ${shop('{failover: manual}')} --yes`);
    await sleep(60_000);
    const host = world.machines.find((machine) => machine.programs('shop').length > 0);
    const [other, viewer] = world.machines.filter((machine) => machine !== host);
    void inject(world, 'power-cut', host, 900_000);
    await sleep(180_000);

    const noticesOf = (blocks) => blocks.flatMap(({ notices = [] }) => notices);
    const blocks = await onPage(viewer, { panel: 'nodes', item: host.name });
    assert.deepEqual(rowsOf(blocks, 'Apps'), [['shop', `waits for ${host.name}`, null]]);
    assert.match(noticesOf(blocks)[0].text, new RegExp(`${host.name} is offline`));
    const ofOther = await onPage(viewer, { panel: 'nodes', item: other.name });
    assert.deepEqual(rowsOf(ofOther, 'Apps'), []);
    assert.doesNotMatch(JSON.stringify(noticesOf(ofOther)), /is offline/);

    const tooFew = /too few nodes would stay on/;
    assert.match((await viewer.api('language.plan', { sentence: `shut down ${other.name}` })).message, tooFew);
    await assert.rejects(viewer.api('act', { action: 'shutdown', on: [other.name], dryRun: true }), tooFew);
  },
};
