/** An exit with 0 is no failure of a job, what has finished stays finished, and an app that has exited is not healthy. */
import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import { KEYS } from '#agent/features/deploy/services/records/records.ts';
import { IMAGE } from '../app.ts';
import { inject } from '../faults.ts';
import { followFirstRemedy, problemsOf } from '../first-remedy.ts';
import { SHARED_FOLDER } from '../os/files.ts';
import { sleep } from '../os/time.ts';
import { Owner } from '../owner.ts';
import type { Scenario, World } from '../world.ts';

const COMMON = { image: IMAGE, volumes: ['data:/data'] };
const WEB = { ...COMMON, restart: 'always', ports: ['8081:8080'] };
const JOB = { ...COMMON, environment: { JOB: 'x' } };
const AFTER_JOB = { ...WEB, depends_on: { load: { condition: 'service_completed_successfully' } } };

function up(world: World, services: object, env = '') {
  const folder = `${SHARED_FOLDER}/shop`;
  mkdirSync(folder, { recursive: true });
  writeFileSync(`${folder}/compose.yaml`, JSON.stringify({ services, volumes: { data: {} } }));
  writeFileSync(`${folder}/.env`, env);
  return world.robonet(`app up ${folder} --yes`);
}

const isWeb = ({ context }) => context.container === 'web';
const holderOf = (world: World) => world.machines.find((machine) => machine.programs('shop').some(isWeb));
const webOf = (world: World) => holderOf(world)?.programs('shop').find(isWeb);
const stateOf = async (world: World) => (await world.terminal().api('services.list'))[0].state;
const exitedProblem = async (world: World) => (await problemsOf(world)).find(({ code }) => code === 'SERVICE_EXITED');

/** How often the job has run, once the app is healthy again. */
async function runsOf(world: World): Promise<number> {
  await sleep(10_000);
  assert(await world.until(async () => webOf(world) !== undefined && (await stateOf(world)) === 'healthy'));
  return webOf(world).context.volumes.get('/data').read('runs').length;
}

/** Runs a command that starts `web`. Returns its exit code, and for how long `web` had run when it ended. */
async function timeStart(world: World, command: string, onStart = (_web) => {}) {
  const earlier = webOf(world);
  const result = world.robonet(command);
  assert(await world.until(() => ![undefined, earlier].includes(webOf(world)), 60_000, 10));
  const startedAt = performance.now();
  onStart(webOf(world));
  const { code } = await result;
  return { code, uptimeMs: performance.now() - startedAt };
}

export const scenarios: Record<string, Scenario> = {
  async 'only an app that was healthy until its stop starts without the minimum uptime'(world) {
    await Owner.setUp(world, 1, 0);
    const db = { ...COMMON, restart: 'always' };
    const waits = async (command = 'app start shop --yes') => {
      const { code, uptimeMs } = await timeStart(world, command);
      assert.equal(code, 0);
      return uptimeMs > 1_900;
    };
    await up(world, { db, web: WEB });
    await world.must('app stop shop --yes');
    assert.equal(await waits(), false);

    webOf(world).context.exit(1);
    await sleep(10_000);
    await world.must('app stop shop --yes');
    assert.equal(await waits(), true, 'after a recent failure');

    await up(world, { db, web: { ...WEB, environment: { RELEASE: '2' } } });
    assert.equal(await waits('app rollback shop --yes'), true, 'in a rollback');
    await world.must('app stop shop --yes');
    await world.must('app down shop --yes');
    assert.equal(await waits(`app up ${SHARED_FOLDER}/shop --yes`), true, 'after a removal');
  },

  async 'the start of a stopped app fails if its container exits before it listens'(world) {
    await Owner.setUp(world, 1, 0);
    // The start goes on after that of web, so no check sees web before it has closed its port.
    await up(world, { web: WEB, worker: { ...COMMON, restart: 'always', depends_on: ['web'] } });
    await world.must('app stop shop --yes');
    const { code } = await timeStart(world, 'app start shop --yes', (web) => {
      web.httpStatus = null;
      void sleep(1_500).then(() => web.context.exit(1));
    });
    assert.equal(code, 1);
  },

  async 'a job that is always restarted undoes no update, and is no crash loop'(world) {
    await Owner.setUp(world, 1, 0);
    await up(world, { web: WEB });
    const { code, err } = await up(world, { sync: { ...JOB, restart: 'always' }, web: WEB });
    assert.equal(code, 0, err);
    await sleep(30_000);
    assert((await runsOf(world)) > 10);
    assert.doesNotMatch((await world.robonet('status')).out, /failing|exited|undone/);
  },

  async 'a finished job runs again only for an update of its group, or after a stop'(world) {
    await Owner.setUp(world, 1, 0);
    await up(world, { load: JOB, web: AFTER_JOB });
    await inject(world, 'power-cut', world.machines[0], 5_000);
    assert.equal(await runsOf(world), 1);
    const failed = await up(world, { load: JOB, web: { ...AFTER_JOB, environment: { BEHAVIOUR: 'exits' } } });
    assert.match(failed.err, /was undone/);
    assert.equal(await runsOf(world), 1);
    await world.must('app restart shop --yes');
    assert.equal(await runsOf(world), 2);
    await world.must('app stop shop --yes');
    await world.must('app start shop --yes');
    assert.equal(await runsOf(world), 3);
    await world.must('app down shop --yes');
    await up(world, { load: JOB, web: AFTER_JOB });
    assert.equal(await runsOf(world), 4);
  },

  async 'a finished job runs again only if an update changes it or a container tied to it, and the plan says so'(
    world,
  ) {
    await Owner.setUp(world, 1, 0);
    const load = { ...JOB, environment: { ...JOB.environment, KEY: '${JOB_PASSWORD}' } };
    const deploy = async (dash: object, { job = 'first-job', own = 'first-dash', ...environment } = {}) => {
      const untied = { image: IMAGE, restart: 'always', environment: { KEY: '${DASH_PASSWORD}', ...environment } };
      const env = `JOB_PASSWORD=${job}\nDASH_PASSWORD=${own}`;
      const { out, err } = await up(world, { load, web: WEB, dash: { ...untied, ...dash } }, env);
      return { runs: await runsOf(world), said: out + err };
    };
    assert.equal((await deploy({})).runs, 1);
    for (const edit of [{ RELEASE: '2' }, { BEHAVIOUR: 'exits' }, { own: 'second-dash' }]) {
      const { runs, said } = await deploy({}, edit);
      assert.equal(runs, 1, JSON.stringify(edit));
      assert.deepEqual(said.match(/(Container|finished job) \w+ r.*/g), ['Container dash restarts.']);
    }
    const tied = await deploy({ depends_on: ['web'] }, { RELEASE: '3' });
    assert.equal(tied.runs, 2);
    assert.match(tied.said, /The finished job load runs again, because the file ties it/);
    const changed = await deploy({}, { RELEASE: '3', job: 'second-job' });
    assert.equal(changed.runs, 3);
    assert.match(changed.said, /The finished job load runs again\./);
  },

  async 'a finished job stays finished if it ends during an update of another container that is undone'(world) {
    await Owner.setUp(world, 1, 0);
    const services = { load: { ...COMMON, restart: 'no' }, web: WEB };
    const dash = { image: IMAGE, restart: 'always' };
    await up(world, { ...services, dash });
    const programOf = (name) => world.machines[0].programs('shop').find(({ context }) => context.container === name);
    const update = up(world, { ...services, dash: { ...dash, environment: { RELEASE: '2' } } });
    assert(await world.until(() => programOf('dash')?.context.environment.RELEASE === '2', 60_000, 50));
    programOf('load').context.exit(0);
    let hasEnded = false;
    void update.then(() => {
      hasEnded = true;
    });
    await world.until(
      () => {
        if (programOf('dash')?.context.environment.RELEASE === '2') programOf('dash').context.exit(1);
        return hasEnded;
      },
      120_000,
      500,
    );
    assert.match((await update).err, /was undone/);
    assert.equal(programOf('load'), undefined);
  },

  async 'a finished job does not run again when an update is undone after its trial'(world) {
    await Owner.setUp(world, 1, 0);
    const release = (RELEASE) =>
      up(world, { load: JOB, web: { ...AFTER_JOB, restart: 'no', environment: { RELEASE } } });
    await release('1');
    await release('2');
    const runs = await runsOf(world);
    webOf(world).context.exit(1);
    assert(await world.until(() => webOf(world)?.context.environment.RELEASE === '1'));
    assert.equal(await runsOf(world), runs);
  },

  async 'a finished job stays finished through a move and a failover'(world) {
    await Owner.setUp(world, 3, 0);
    await up(world, { load: JOB, web: AFTER_JOB });
    assert.equal(await runsOf(world), 1);
    const target = world.machines.findLast((machine) => machine !== holderOf(world));
    await world.must(`volume move shop --to ${target.name}`);
    assert.deepEqual([await runsOf(world), holderOf(world).name], [1, target.name]);
    await sleep(20_000);
    await inject(world, 'power-cut', target, 90_000);
    assert.equal(await runsOf(world), 1);
    assert.notEqual(holderOf(world), target);
  },

  async 'a job counts as finished in the mesh only once the standbys have its writes'(world) {
    await Owner.setUp(world, 3, 0);
    await up(world, { load: { ...COMMON, restart: 'no' }, web: WEB });
    await sleep(20_000);
    const holder = holderOf(world);
    const { context } = holder.programs('shop').find((program) => !isWeb(program));
    const isRecorded = () =>
      holder.inAgent(({ node }) => node.store.local.get(`services/${KEYS.finishedJobs}shop`) !== undefined);
    context.volumes.get('/data').write('loaded', 'all');
    context.exit(0);
    assert(await world.until(isRecorded, 20_000, 5));
    void inject(world, 'power-cut', holder, 600_000);
    await sleep(1_000);
    assert(await world.until(() => webOf(world)));
    await sleep(5_000);
    const loaded = webOf(world).context.volumes.get('/data').read('loaded');
    assert.deepEqual([loaded, holderOf(world).programs('shop').length], ['all', 1]);
  },

  async 'a server that exits with 0 during a shutdown starts at the next boot'(world) {
    await Owner.setUp(world, 1, 0);
    await up(world, { web: COMMON });
    const [machine] = world.machines;
    machine.workloads.manager.isSystemStopping = true;
    webOf(world).context.exit(0);
    await sleep(10_000);
    const boot = inject(world, 'power-cut', machine, 5_000);
    await sleep(1_000);
    machine.workloads.manager.isSystemStopping = false;
    await boot;
    assert(await world.until(() => webOf(world)));
  },

  async 'an app that has exited is reported until it is restarted, stopped or accepted'(world) {
    await Owner.setUp(world, 1, 0);
    const onHost = { ...COMMON, network_mode: 'host' };
    const quit = async () => {
      webOf(world).context.exit(0);
      await sleep(15_000);
      assert.equal(await stateOf(world), 'exited');
      const { code, out } = await world.robonet('status');
      assert.match(out, /^warning .*shop has exited/m);
      assert.equal(code, 1);
    };
    await up(world, { web: onHost, db: { ...COMMON, restart: 'always' } });
    await quit();
    await followFirstRemedy(world, await exitedProblem(world));
    assert(await world.until(async () => (await stateOf(world)) === 'healthy' && !(await exitedProblem(world))));

    await up(world, { web: COMMON });
    await quit();
    await world.must('status accept SERVICE_EXITED');
    await sleep(10_000);
    assert.equal(await exitedProblem(world), undefined);
    await world.must('status');
    assert.match((await world.robonet('status --verbose')).out, /0 of 1 service healthy, 1 exited/);
  },
};
