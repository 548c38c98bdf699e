/** An update concerns only the changed containers, and those that the file ties to them. */
import assert from 'node:assert/strict';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { text } from 'node:stream/consumers';
import { IMAGE } from '../app.ts';
import { visit } from '../browser.ts';
import { filesOf } from '../fakes/volume-archives.ts';
import { inject } from '../faults.ts';
import { SHARED_FOLDER } from '../os/files.ts';
import { sleep } from '../os/time.ts';
import { BACKUP, Owner } from '../owner.ts';
import { type Behaviour, SPOILT_FILE } from '../program.ts';
import type { Scenario, World } from '../world.ts';

const FOLDER = `${SHARED_FOLDER}/villa`;
const WEB_IMAGE = 'localhost/dashboard:1';

/** An app whose `recorder` stores and syncs each reading of a sensor, beside a `web` container with a database. */
class Villa {
  /** The number of readings that the recorder has synced. */
  confirmed = 0;
  /** How often the firewall has kept the running recorder from its sensor or its clients. */
  interruptions = 0;
  /** The owner has asked for older data. */
  mayRewind = false;
  release = 0;
  /** Further settings of `web`. */
  web: object = { depends_on: ['db'] };
  /** Further containers. */
  more: object = {};
  owner: Owner;
  readonly #world: World;

  constructor(world: World) {
    this.#world = world;
  }

  async setUp(nodes: number, web = this.web): Promise<this> {
    this.web = web;
    this.owner = await Owner.setUp(this.#world, nodes, 0);
    await this.owner.pushImage(WEB_IMAGE, 'first');
    assert.match(await this.deploy('good'), /^0 /);
    setInterval(() => this.#record(), 2_000);
    await sleep(5_000);
    return this;
  }

  get holder() {
    return this.#world.machines.find((machine) => machine.programs('villa').length > 0);
  }

  program(container: string) {
    return this.holder?.programs('villa').find(({ context }) => context.container === container);
  }

  volume(container: string) {
    return this.program(container)?.context.volumes.get('/data');
  }

  /** The release of `web`, and the containers whose data a bad release has spoilt. */
  get state(): string {
    const spoilt = ['web', 'db', 'recorder'].filter((name) => this.volume(name)?.read(SPOILT_FILE) !== undefined);
    return [this.program('web')?.context.environment.RELEASE ?? 'stopped', ...spoilt].join(' ');
  }

  async reaches(state: string, withinMs = 90_000): Promise<void> {
    assert(await this.#world.until(() => this.state === state, withinMs, 50), `${this.state}, and not ${state}`);
  }

  /** Returns the exit code and the error. */
  async deploy(behaviour: Behaviour): Promise<string> {
    this.release += 1;
    const common = { image: IMAGE, restart: 'always' };
    const environment = { RELEASE: String(this.release), BEHAVIOUR: behaviour };
    const web = { image: WEB_IMAGE, environment, ports: ['8302:8080'], healthcheck: { test: 'true', interval: '3s' } };
    const services = {
      recorder: { ...common, ports: ['8301:8080'], volumes: ['readings:/data'] },
      db: { ...common, volumes: ['db:/data'] },
      web: { ...common, ...web, volumes: ['web:/data'], ...this.web },
      ...this.more,
    };
    mkdirSync(FOLDER, { recursive: true });
    const volumes = { readings: {}, db: {}, web: {} };
    writeFileSync(
      `${FOLDER}/compose.yaml`,
      JSON.stringify({ services, volumes, 'x-robonet': { start_period: '1m', publish: { http: 8301 } } }),
    );
    const { code, err } = await this.#world.robonet(['app', 'up', FOLDER, '--yes']);
    return `${code} ${err}`;
  }

  /** Starts an update whose version spoils its volume, migrates the database, and never becomes healthy. */
  async beginMigration(): Promise<{ result: Promise<string> }> {
    const result = this.deploy('hangs');
    await this.reaches(`${this.release} web`);
    assert(await this.#world.until(() => this.holder.workloads.exchange('villa', 'web', 'db'), 5_000, 50));
    this.volume('db').write(SPOILT_FILE, 'migrated');
    return { result };
  }

  /** The new version fetches something from the outside. */
  async fetch(): Promise<void> {
    assert(await this.#world.until(() => this.holder.workloads.exchange('villa', 'web'), 5_000, 50));
  }

  #record(): void {
    const machine = this.holder;
    const volume = this.volume('recorder');
    if (volume === undefined || !machine.disk.isWritable()) return;
    const stored = Number(volume.read('count') ?? 0);
    if (stored < this.confirmed && !this.mayRewind)
      this.#world.history.fail('undo-keeps-work', `the recorder has ${stored} of ${this.confirmed} readings`);
    if (!machine.workloads.exchange('villa', 'recorder') || machine.workloads.reach(8301) === undefined) {
      this.interruptions += 1;
      return;
    }
    volume.write('count', String(stored + 1));
    machine.workloads.gates.sync('villa', () => {
      this.confirmed = stored + 1;
    });
  }
}

const status = async (world: World): Promise<string> => (await world.robonet('status')).out;

async function hasCompleteStandby(world: World): Promise<boolean> {
  return (await world.machines[0].api('volumes.list'))[0].pinned === null;
}

/** Adds a webhook as the receiver of alerts. Returns the list to which it appends each request's body. */
async function receiveAlerts(world: World): Promise<string[]> {
  const bodies: string[] = [];
  createServer((request, response) => {
    void text(request).then((body) => {
      bodies.push(body);
      response.end();
    });
  }).listen(8080);
  writeFileSync(`${SHARED_FOLDER}/alerts.yaml`, `receivers: [{webhook: "http://${world.main.host.address}:8080/"}]`);
  await world.must(`alerts apply ${SHARED_FOLDER}/alerts.yaml`);
  return bodies;
}

/** Lets an unattended update pass its trial, migrate its data, and then keep exiting. */
async function failLate(world: World, canEarlierUseData: boolean): Promise<{ villa: Villa; alerts: string[] }> {
  const villa = await new Villa(world).setUp(1);
  const alerts = await receiveAlerts(world);
  const earlier = villa.program('web').context.version;
  await villa.owner.pushImage(WEB_IMAGE, 'leaks');
  await world.must('auto-update app villa --min-age 0 --now --yes');
  villa.volume('web').write(SPOILT_FILE, 'migrated');
  for (let second = 0; second < 90; second += 1) {
    const { context } = villa.program('web') ?? {};
    const failsOnData = !canEarlierUseData && villa.state.includes('web');
    if (context?.version !== earlier || failsOnData) context?.exit(1);
    await sleep(1_000);
  }
  assert.equal(villa.program('web')?.context.version, earlier);
  return { villa, alerts };
}

export const scenarios: Record<string, Scenario> = {
  async 'a failed migration is undone with its database if its container mounts a single writable file'(world) {
    const villa = await new Villa(world).setUp(1);
    // The simulator has no tar, with which `app up` would upload the file.
    const [{ spec }] = structuredClone(await world.terminal().api('services.list'));
    const { web } = spec.containers;
    web.mounts.push({ type: 'volume', source: 'web', subpath: 'web.yml', isFile: true, target: '/web.yml' });
    web.environment = { RELEASE: '2', BEHAVIOUR: 'hangs' };
    await world.terminal().api('services.deploy', { name: 'villa', target: { kind: 'spec', spec } });
    await villa.reaches('2 web');
    assert(await world.until(() => villa.holder.workloads.exchange('villa', 'web', 'db'), 5_000, 50));
    villa.volume('db').write(SPOILT_FILE, 'migrated');
    await villa.reaches('1', 400_000);
  },

  async 'a failed migration is undone with its database, while an unchanged container serves and records'(world) {
    const villa = await new Villa(world).setUp(1);
    const recorder = villa.program('recorder');
    const { result } = await villa.beginMigration();
    await sleep(5_000);
    assert.equal(villa.holder.workloads.reach(8302), undefined);
    assert.equal(await visit('villa'), null);
    assert.match(await result, /was undone/);
    assert.equal(villa.state, '1');
    assert.match(await villa.deploy('exits'), /was undone/);
    assert.equal(villa.state, '1');
    assert.equal(villa.program('recorder'), recorder);
    assert.equal(villa.interruptions, 0);
  },

  async 'a backup or an export during a trial has the group from before it, and the other volumes as they are'(world) {
    const villa = await new Villa(world).setUp(1);
    const exported = async (volume: string) => {
      await world.must(`volume export villa/${volume} ${SHARED_FOLDER}/${volume}.tar`);
      return filesOf(readFileSync(`${SHARED_FOLDER}/${volume}.tar`));
    };
    const { result } = await villa.beginMigration();
    await sleep(10_000);
    const { confirmed } = villa;
    assert.equal((await exported('db')).get(SPOILT_FILE), undefined);
    assert(Number((await exported('readings')).get('count')) >= confirmed);
    assert(await villa.owner.backUp());
    assert.equal(villa.state, '2 web db');
    await result;
    villa.mayRewind = true;
    await world.must(`backup restore --from ${BACKUP} --volume villa --yes`);
    await sleep(10_000);
    assert.equal(villa.state, '1');
    assert(Number(villa.volume('recorder').read('count')) >= confirmed);
  },

  async 'a power cut during a trial undoes only the volumes of its group'(world) {
    const villa = await new Villa(world).setUp(1);
    await villa.beginMigration();
    await sleep(10_000);
    await inject(world, 'power-cut', world.machines[0], 1_000);
    await villa.reaches('1');
    await sleep(10_000);
    assert.notEqual(villa.program('recorder'), undefined);
  },

  async 'a standby takes over during a trial with all synced readings, and undoes the group'(world) {
    const villa = await new Villa(world).setUp(3);
    assert(await world.until(() => hasCompleteStandby(world), 300_000, 2_000));
    await villa.beginMigration();
    const { confirmed, holder } = villa;
    await sleep(15_000);
    assert(villa.confirmed > confirmed);
    void inject(world, 'power-cut', holder, 600_000);
    await sleep(1_000);
    await villa.reaches('1');
    await sleep(10_000);
  },

  async 'a failed version that has fetched data stops alone, also after a reboot, until its group is restored'(world) {
    const villa = await new Villa(world).setUp(1);
    const before = [villa.program('recorder'), villa.program('db')];
    const { result } = await villa.beginMigration();
    await villa.fetch();
    assert.match(await result, /rollback villa --with-data/);
    await sleep(10_000);
    assert.equal(villa.state, 'stopped db');
    assert.deepEqual([villa.program('recorder') === before[0], villa.program('db') === before[1]], [true, true]);
    assert.match(await status(world), /villa is stopped in part \(web\)/);
    await inject(world, 'power-cut', world.machines[0], 1_000);
    await sleep(40_000);
    assert.equal(villa.state, 'stopped db');
    assert.equal(await visit('villa'), null);
    const recorder = villa.program('recorder');
    await world.must('app rollback villa --with-data --yes');
    assert.equal(villa.state, '1');
    assert.equal(villa.program('recorder'), recorder);
    await sleep(20_000);
    assert.match(await world.must('volume list'), /unreplicated/);
  },

  async 'a migration of a database that the file does not tie to it ends in a choice that covers all volumes'(world) {
    const villa = await new Villa(world).setUp(1, { volumes: [] });
    const result = villa.deploy('hangs');
    await villa.reaches('2');
    assert(!villa.holder.workloads.exchange('villa', 'web', 'db'));
    assert(await world.until(() => villa.holder.workloads.exchange('villa', 'web', 'db'), 5_000, 50));
    villa.volume('db').write(SPOILT_FILE, 'migrated');
    assert.match(await result, /rollback villa --with-data/);
    assert.equal(villa.state, 'stopped db');
    villa.mayRewind = true;
    await world.must('app rollback villa --with-data --yes');
    assert.equal(villa.state, '1');
  },

  async 'a failed version without data of its own is replaced by the earlier one, whatever it has fetched'(world) {
    const villa = await new Villa(world).setUp(1, { volumes: [] });
    const recorder = villa.program('recorder');
    const result = villa.deploy('hangs');
    await villa.reaches('2');
    await villa.fetch();
    assert.match(await result, /was undone/);
    assert.deepEqual([villa.state, villa.program('recorder') === recorder], ['1', true]);
  },

  async 'an unchanged container that keeps exiting does not undo an update'(world) {
    const villa = await new Villa(world).setUp(1, {});
    const result = villa.deploy('good');
    await villa.reaches('2');
    for (let second = 0; second < 40; second += 1) {
      villa.program('db')?.context.exit(1);
      await sleep(1_000);
    }
    assert.doesNotMatch(await result, /undone/);
    await sleep(40_000);
    assert.equal(villa.state, '2');
  },

  async 'after an unattended update has failed, the earlier version runs on its own data, and the rest is set aside'(
    world,
  ) {
    const villa = await new Villa(world).setUp(1);
    const recorder = villa.program('recorder');
    const first = villa.program('web');
    const alerts = await receiveAlerts(world);
    await villa.owner.pushImage(WEB_IMAGE, 'broken');
    const update = world.robonet('auto-update app villa --min-age 0 --now --yes');
    assert(await world.until(() => ![first, undefined].includes(villa.program('web')), 60_000, 50));
    await villa.fetch();
    villa.volume('web').write(SPOILT_FILE, 'fetched');
    villa.program('web').isBusy = true;
    const { out, err } = await update;
    assert.match(err, /If a new version fails, the earlier one starts again/);
    assert.match(out + err, /was undone: .*set aside/);
    assert.deepEqual([villa.state, villa.program('recorder') === recorder], ['1', true]);
    const setAside = world.machines[0].disk.stored('villa').find(({ name }) => name.endsWith('-unreplicated'));
    assert.equal(setAside.volumes.get('web').get(SPOILT_FILE), 'fetched');
    await sleep(10_000);
    assert.match(await status(world), /was undone[^]*set aside/);
    assert(await world.until(() => alerts.some((body) => /update of villa .*was undone.*set aside/.test(body))));
  },

  async 'an unattended update runs no finished job outside its group, whether it is undone or kept'(world) {
    const villa = new Villa(world);
    villa.more = { seed: { image: IMAGE, environment: { JOB: 'x' }, volumes: ['readings:/data'] } };
    await villa.setUp(1);
    for (const isBroken of [true, false]) {
      const earlier = villa.program('web');
      await villa.owner.pushImage(WEB_IMAGE, isBroken ? 'broken' : 'corrected');
      const update = world.robonet('auto-update app villa --min-age 0 --now --yes');
      assert(await world.until(() => ![earlier, undefined].includes(villa.program('web')), 60_000, 50));
      villa.program('web').isBusy = isBroken;
      const { out, err } = await update;
      assert.equal((out + err).includes('was undone'), isBroken);
      await sleep(10_000);
      assert.equal(villa.volume('recorder').read('runs'), 'x');
    }
  },

  async 'a sole voter approves the permit of a schedule at once, and leaves no request open'(world) {
    await new Villa(world).setUp(1);
    for (const cron of ['0 4 * * *', '0 5 * * *']) {
      await world.must(['auto-update', 'app', 'villa', '--cron', cron, '--now', '--yes']);
      const approvals = await world.machines[0].inAgent(({ node }) => node.status().approvals);
      assert(approvals.every(({ phase }) => phase !== 'open'));
    }
  },

  async 'after an unattended update has failed late, the earlier version keeps the newer data if it runs on it'(world) {
    const { villa } = await failLate(world, true);
    assert.equal(villa.state, '1 web');
  },

  async 'after an unattended update has failed late, an earlier version that keeps exiting gets its own data'(world) {
    const { villa, alerts } = await failLate(world, false);
    assert.equal(villa.state, '1');
    const setAside = world.machines[0].disk.stored('villa').find(({ name }) => name.endsWith('-unreplicated'));
    assert.equal(setAside.volumes.get('web').get(SPOILT_FILE), 'migrated');
    assert(await world.until(() => alerts.some((body) => body.includes('failed after clients had reached it'))));
    assert.match(await status(world), /was undone[^]*unless the earlier version keeps exiting/);
  },
};
