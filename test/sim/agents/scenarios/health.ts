/** Health checks and trials do not harm an app that Docker would have run. */
import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import { IMAGE } from '../app.ts';
import { visit } from '../browser.ts';
import { inject } from '../faults.ts';
import { SHARED_FOLDER } from '../os/files.ts';
import { sleep } from '../os/time.ts';
import { Owner } from '../owner.ts';
import type { Scenario, World } from '../world.ts';

const CONTAINER = { image: IMAGE, restart: 'always', healthcheck: { test: 'true', interval: '3s' } };

function up(world: World, changes = {}, others = {}, flags = '--yes', settings: object = { start_period: '60s' }) {
  const folder = `${SHARED_FOLDER}/films`;
  const web = { ...CONTAINER, ports: ['8081:8080'], volumes: ['data:/data'], ...changes };
  const compose = { services: { ...others, web }, volumes: { data: {} }, 'x-robonet': settings };
  mkdirSync(folder, { recursive: true });
  writeFileSync(`${folder}/compose.yaml`, JSON.stringify(compose));
  return world.robonet(`app up ${folder} ${flags}`.trim());
}

const programOf = (world: World, container = 'web') =>
  world.machines[0].programs('films').find(({ context }) => context.container === container);
const statusOf = async (world: World) => (await world.robonet('status')).out;

export const scenarios: Record<string, Scenario> = {
  async 'a slow migration on a host path is reported, and left to finish'(world) {
    await Owner.setUp(world, 1, 0);
    const [{ workloads, callFaults }] = world.machines;
    workloads.hostFolders.set('/srv/config', new Uint8Array());
    const volumes = ['data:/data', '/srv/config:/config'];
    assert.equal((await up(world, { volumes })).code, 0);
    for (const environment of [{ BUSY: '1' }, { HTTP_STATUS: '503' }]) {
      const update = up(world, { volumes, environment });
      await sleep(20_000);
      const migrating = programOf(world);
      const overload = (name) => (name.endsWith('.inspect') ? Promise.reject(new Error('timeout')) : undefined);
      callFaults.add(overload);
      await sleep(3_000);
      callFaults.delete(overload);
      assert.match((await update).err, /It keeps running/);
      await sleep(80_000);
      assert.match(await statusOf(world), /^critical .*films is failing/m);
      Object.assign(migrating, { isBusy: false, httpStatus: 200 });
      await sleep(15_000);
      assert.deepEqual([migrating.ending, await visit('films')], [undefined, null]);
    }
  },

  async 'an app counts as a failed service only after its start period'(world) {
    await Owner.setUp(world, 1, 0);
    const healthcheck = { ...CONTAINER.healthcheck, start_period: '40s' };
    await up(world, { healthcheck, environment: { BUSY: '1' } }, {}, '--yes --detach');
    await sleep(30_000);
    assert.match(await world.must('top --once --json'), /"failed_services":0/);
    await sleep(100_000);
    assert.match(await world.must('top --once --json'), /"failed_services":1/);
  },

  async 'the name works while a side container fails'(world) {
    await Owner.setUp(world, 1, 0);
    await up(world, {}, { helper: CONTAINER });
    await sleep(3_000);
    for (let second = 0; second < 100; second += 1) {
      Object.assign(programOf(world, 'helper') ?? {}, { isBusy: true });
      assert.equal(await visit('films'), null, `after ${second} s`);
      await sleep(1_000);
    }
    assert.match(await statusOf(world), /^warning .*container helper is unhealthy/m);
  },

  async 'a failing check restarts nothing, and the only replica keeps its requests'(world) {
    await Owner.setUp(world, 1, 0);
    await up(world);
    const web = Object.assign(programOf(world), { isBusy: true, httpStatus: 200 });
    // The program itself responds with 500 while it is busy.
    await sleep(40_000);
    assert.match(await visit('films'), /500 Error/);
    assert.match(await statusOf(world), /^critical .*container web is unhealthy/m);
    await inject(world, 'agent-restart', world.machines[0], 1_000);
    await sleep(5_000);
    assert.match(await visit('films'), /500 Error/);
    assert.equal(web.ending, undefined);
  },

  async 'a replica that fails its check gets requests only while no other is healthy'(world) {
    await Owner.setUp(world, 2, 0);
    assert.equal((await up(world, { volumes: [] }, {}, '--yes', { replicas: 2 })).code, 0);
    const [first, second] = world.machines.map((machine) => machine.programs('films')[0]);
    first.isBusy = true;
    await sleep(25_000);
    for (let request = 0; request < 4; request += 1) assert.equal(await visit('films'), null);
    second.isBusy = true;
    await sleep(25_000);
    assert.match(await visit('films'), /500 Error/);
  },

  async 'an unhealthy container is restarted if the file asks for that'(world) {
    await Owner.setUp(world, 1, 0);
    await up(world, {}, { helper: CONTAINER }, '--yes', { on_unhealthy: 'restart' });
    const helper = programOf(world, 'helper');
    const web = Object.assign(programOf(world), { isBusy: true });
    await sleep(40_000);
    assert.deepEqual([web.ending, helper.ending, await visit('films')], ['stopped', undefined, null]);
  },

  async 'a new version that is unhealthy during its migration passes its trial afterwards'(world) {
    await Owner.setUp(world, 1, 0);
    await up(world, {}, {}, '--yes', {});
    const update = up(world, { environment: { BUSY: '1' } }, {}, '--yes', {});
    await sleep(50_000);
    const migrating = Object.assign(programOf(world), { isBusy: false });
    assert.deepEqual([(await update).code, migrating.ending, migrating.context.environment.BUSY], [0, undefined, '1']);
  },

  async 'a side container that never gets healthy keeps neither the name nor the link from working (long)'(world) {
    await Owner.setUp(world, 1, 0);
    const helper = { ...CONTAINER, healthcheck: { test: 'true', interval: '5s' }, environment: { BUSY: '1' } };
    const deployment = up(world, {}, { helper });
    await sleep(12_000);
    assert.equal(await visit('films'), null);
    await sleep(35_000);
    assert.match(await statusOf(world), /^warning .*failing in part: container helper is unhealthy/m);
    assert.match((await deployment).err, /It keeps running at http:..films.local/);
    assert.doesNotMatch(await statusOf(world), /critical/);
  },

  async 'a side container that was unhealthy before undoes no update, and holds no clients after an undo'(world) {
    await Owner.setUp(world, 1, 0);
    const update = (environment) => up(world, { environment }, { helper: CONTAINER });
    await update({});
    const timer = setInterval(() => Object.assign(programOf(world, 'helper') ?? {}, { isBusy: true }), 100);
    await sleep(60_000);
    const failed = update({ BEHAVIOUR: 'exits' });
    await sleep(55_000);
    assert.equal(await visit('films'), null);
    await failed;
    for (const RELEASE of ['2', '3']) {
      assert.match((await update({ RELEASE })).err, /helper is unhealthy[^]*It keeps running/);
      await sleep(30_000);
      assert.deepEqual([programOf(world).context.environment.RELEASE, await visit('films')], [RELEASE, null]);
    }
    clearInterval(timer);
  },

  async 'an update succeeds although an unchanged container is still starting when its trial ends'(world) {
    await Owner.setUp(world, 1, 0);
    const helper = { ...CONTAINER, healthcheck: { ...CONTAINER.healthcheck, start_period: '60s' } };
    await up(world, {}, { helper });
    programOf(world, 'helper').context.exit(1);
    assert(await world.until(() => programOf(world, 'helper'), 10_000, 50));
    const starting = Object.assign(programOf(world, 'helper'), { isBusy: true });
    const update = up(world, { environment: { RELEASE: '2' } }, { helper });
    await sleep(25_000);
    assert.equal(await visit('films'), null);
    starting.isBusy = false;
    const { code, err } = await update;
    assert.deepEqual([code, starting.ending], [0, undefined], err);
  },

  async 'a closed port is reported, and fails no deployment and restarts nothing'(world) {
    await Owner.setUp(world, 1, 0);
    for (const RELEASE of ['1', '2']) {
      const { code, err } = await up(world, { environment: { HTTP_STATUS: 'closed', RELEASE } });
      assert(code === 0 && err.includes('runs, but container web does not listen'), err);
    }
    const web = programOf(world);
    await sleep(70_000);
    assert.match(await statusOf(world), /^warning .*does not listen/m);
    web.httpStatus = 200;
    await sleep(10_000);
    web.httpStatus = null;
    await sleep(40_000);
    assert.match(await statusOf(world), /^critical .*does not listen/m);
    assert.equal(web.ending, undefined);
  },

  async 'a migration that fails or hangs behind a start page is undone with its data'(world) {
    await Owner.setUp(world, 1, 0);
    await up(world);
    for (const ENDING of ['exited with code 1', 'GET / returned 503']) {
      const update = up(world, { restart: 'no', environment: { HTTP_STATUS: '503', ENDING } });
      await sleep(30_000);
      const { context } = programOf(world);
      context.volumes.get('/data').write('schema', 'half');
      if (ENDING.startsWith('exited')) context.exit(1);
      assert.match((await update).err, new RegExp(`${ENDING}[^]*was undone`));
      assert.equal(programOf(world).context.volumes.get('/data').read('schema'), undefined);
    }
  },

  async "a start page in the host's network fails the trial too, and its port gets the link"(world) {
    await Owner.setUp(world, 1, 0);
    const onHost = (more) => up(world, { ports: [], network_mode: 'host', environment: { PORT: '8096', ...more } });
    assert.match((await onHost({})).out, /http:\/\/films.local/);
    assert.match((await onHost({ HTTP_STATUS: '503' })).err, /returned 503[^]*was undone/);
    await sleep(5_000);
    assert.equal(await visit('films'), null);
  },

  async 'a failure after the trial brings back the earlier version on the present data'(world) {
    await Owner.setUp(world, 1, 0);
    await up(world);
    const data = () => programOf(world).context.volumes.get('/data');
    for (const RELEASE of ['unused', 'visited', 'rolled back']) {
      assert.equal((await up(world, { environment: { RELEASE } })).code, 0);
      data().write('schema', RELEASE);
      await sleep(10_000);
      if (RELEASE === 'visited') assert.equal(await visit('films'), null);
      if (RELEASE === 'rolled back') await world.must('app rollback films --yes');
      for (let second = 0; second < 40; second += 1) {
        const { context } = programOf(world) ?? {};
        if (context?.environment.RELEASE === RELEASE) context.exit(1);
        await sleep(1_000);
      }
      assert.equal(programOf(world).context.environment.RELEASE, undefined);
      assert.equal(data().read('schema'), RELEASE);
      assert.equal(await visit('films'), null);
    }
  },

  async "a side container's crash loop does not stop a migration on a host path"(world) {
    await Owner.setUp(world, 1, 0);
    world.machines[0].workloads.hostFolders.set('/srv/config', new Uint8Array());
    const volumes = ['data:/data', '/srv/config:/config'];
    await up(world, { volumes }, { helper: CONTAINER });
    const helper = { ...CONTAINER, environment: { BEHAVIOUR: 'exits' } };
    const { err } = await up(world, { volumes, environment: { HTTP_STATUS: '503' } }, { helper });
    assert.match(err, /It keeps running/);
    const migrating = programOf(world);
    await sleep(60_000);
    assert.deepEqual([migrating.httpStatus, migrating.ending], [503, undefined]);
    assert.match(await statusOf(world), /films is failing/);
  },
};
