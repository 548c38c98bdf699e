/** The jobs that an owner completes on the page of an app, of a catalogue's entry and of a node. */
import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import { features } from '#agent/features.ts';
import { Pages } from '#agent/features/interfaces/ui/pages.ts';
import { IMAGE } from '../app.ts';
import { inject } from '../faults.ts';
import { SHARED_FOLDER } from '../os/files.ts';
import { sleep } from '../os/time.ts';
import { Owner } from '../owner.ts';
import { inFeature } from '../remote-device.ts';
import type { Scenario } from '../world.ts';

/** Calls `work` with the blocks of a page, and with a function that finds the action of a button. */
function onPage(machine, route, work = ({ blocks }) => blocks) {
  return inFeature(machine, 'ui', async ({ api, signal }) => {
    const status = () => api.call('status', {});
    const calls = [];
    const call = (method, input, options) => {
      calls.push({ method, input });
      return api.call(method, input, options);
    };
    const session = { client: { ...api, call }, roleFor: () => 'admin', status, whileReachable: (load) => load };
    const pages = await Pages.load(session, features);
    const { blocks } = await pages.render(route, signal);
    const buttons = blocks.flatMap((block) => [block, ...(block.rows ?? [])]).flatMap(({ actions = [] }) => actions);
    const actionOf = (label) =>
      pages.findAction({ route, id: buttons.find((each) => each.label === label).id }, signal);
    return work({ blocks, actionOf, api, calls });
  });
}

const press = (machine, route, label) =>
  onPage(machine, route, async ({ actionOf, api }) => {
    const action = await actionOf(label);
    return action.run({ api, values: {}, plan: (await action.preview({})).id, progress() {} });
  });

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

export const scenarios: Record<string, Scenario> = {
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
