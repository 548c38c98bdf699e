/** An owner's everyday commands for single containers. */
import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import { services } from '#agent/features/deploy/services/feature.ts';
import { IMAGE } from '../app.ts';
import { inject } from '../faults.ts';
import { SHARED_FOLDER } from '../os/files.ts';
import { sleep } from '../os/time.ts';
import { Owner } from '../owner.ts';
import type { Scenario, World } from '../world.ts';

const REACHES_PODMAN = /a simulated container runs no commands/;
const FOLDER = `${SHARED_FOLDER}/shop`;

async function deployShop(world: World, more = ''): Promise<void> {
  mkdirSync(FOLDER, { recursive: true });
  writeFileSync(
    `${FOLDER}/compose.yaml`,
    `services:
  db: {image: ${IMAGE}, restart: always, environment: {PASSWORD: Quince2031x}, volumes: ['data:/data'], healthcheck: {test: [CMD, 'true'], interval: 3s}}
  web: {image: ${IMAGE}, restart: always, ports: ['8200:8080'], depends_on: {db: {condition: service_healthy}}}
  worker: {image: ${IMAGE}, profiles: [workers], scale: 2}
  root: {image: ${IMAGE}, profiles: [tools], privileged: true}
  tools: {image: ${IMAGE}, profiles: [tools], ports: ['8201:8080'], volumes: ['reports:/data'], depends_on: [db]}
volumes: {data: {}, reports: {}}
${more}`,
  );
  await world.must(`app up ${FOLDER} --yes`);
}

const hostOf = (world: World) => world.machines.find((machine) => machine.programs('shop').length > 0)!;
const programsOf = (world: World) => world.machines.flatMap((machine) => machine.programs('shop'));
const running = (world: World): string =>
  programsOf(world)
    .map(({ context }) => String(context.container))
    .sort()
    .join();

const scheduled = (cron: string, more = ''): string =>
  `x-robonet: {schedules: {dump: {cron: '${cron}', timezone: UTC, service: db, command: 'dump | gzip'${more}}}}\n`;
/** A pattern that matches once a day, this many minutes from now. */
function inMinutes(minutes: number): string {
  const at = new Date(Date.now() + minutes * 60_000);
  return `${at.getUTCMinutes()} ${at.getUTCHours()} * * *`;
}
const runs = (world: World): number => world.machines.flatMap(({ workloads }) => workloads.manager.jobs).length;
const status = async (world: World): Promise<string> => (await world.robonet('status')).out.replace(/\s+/g, ' ');
function setOutcome(world: World, code: number, output = '', durationMs = 1_000): void {
  for (const { workloads } of world.machines) workloads.manager.jobOutcome = { code, output, durationMs };
}

export const scenarios: Record<string, Scenario> = {
  async 'daily work: a failed scheduled command stays a problem on the next node, which does not repeat it'(world) {
    await Owner.setUp(world, 3, 0);
    await deployShop(world, scheduled(inMinutes(3)));
    setOutcome(world, 1, 'dump: connection refused');
    await sleep(240_000);
    assert.equal(runs(world), 1);
    assert.match(await status(world), /dump of shop has failed .*: dump: connection refused \(exit code 1\)/);

    const first = hostOf(world);
    void inject(world, 'power-cut', first, 600_000);
    assert(await world.until(() => running(world) === 'db,web' && hostOf(world) !== first));
    await sleep(60_000);
    assert.equal(runs(world), 1);
    assert.match(await world.must('app ps shop'), /failed: dump: connection refused/);
    assert.match(await status(world), new RegExp(`dump of shop has failed on ${first.name}`));

    setOutcome(world, 0);
    await world.must('app run shop --schedule dump');
    assert.doesNotMatch(await status(world), /dump of shop/);
  },

  async 'daily work: a scheduled command runs once after an outage, or is reported if it must not be late'(world) {
    await Owner.setUp(world, 1, 0);
    const cron = inMinutes(3);
    const prompt = `prompt: {cron: '${cron}', timezone: UTC, service: db, command: ring, catch_up: none}, `;
    await deployShop(world, scheduled(cron).replace('dump:', `${prompt}$&`));
    await sleep(20_000);
    await inject(world, 'power-cut', world.machines[0], 1_500_000);
    await sleep(120_000);
    assert.deepEqual(
      world.machines[0].workloads.manager.jobs.map(({ name }) => name),
      ['dump'],
    );
    assert.match(await status(world), /prompt of shop has failed .*could not run it at that time/);
  },

  async 'daily work: a scheduled command never runs twice at once, also after a restart of the agent'(world) {
    await Owner.setUp(world, 1, 0);
    const [a] = world.machines;
    setOutcome(world, 0, '', 400_000);
    await deployShop(world, scheduled('* * * * *'));
    assert(await world.until(() => runs(world) === 1));
    setOutcome(world, 0);
    a.killAgent();
    a.startAgent();
    await sleep(300_000);
    assert.equal(runs(world), 1);
    assert.match(await status(world), /dump of shop has missed its time .* has not ended/);
    assert.notEqual((await world.robonet('app run shop --schedule dump')).code, 0);
    await sleep(240_000);
    assert(runs(world) > 2);
    assert.doesNotMatch(await status(world), /dump of shop/);

    await world.must('app stop shop db');
    await sleep(240_000);
    assert.match(await status(world), /missed its time .* the container db is stopped/);
  },

  async "daily work: a service's name stops all its containers, and app up with a name starts no other"(world) {
    await Owner.setUp(world, 1, 0);
    await deployShop(world);
    await world.must(`app up ${FOLDER} --profile workers --yes`);
    await world.must('app stop shop worker web');
    assert.equal(running(world), 'db');
    await world.must(`app up ${FOLDER} --service worker --yes`);
    assert.equal(running(world), 'db,worker,worker-2');
  },

  async 'daily work: a stopped container stays stopped on another node, and the others keep running'(world) {
    await Owner.setUp(world, 3, 0);
    await deployShop(world);
    const web = programsOf(world).find(({ context }) => context.container === 'web');
    assert.match(await world.must('app stats shop'), /db +\w +\S+ +2[01]/);

    await world.must('app stop shop db');
    assert.deepEqual(programsOf(world), [web]);
    assert.match(await world.must('app ps shop'), /db +\w +stopped/);
    await sleep(120_000);
    assert.deepEqual(programsOf(world), [web]);

    const first = hostOf(world);
    void inject(world, 'power-cut', first, 600_000);
    assert(await world.until(() => running(world) === 'web' && hostOf(world) !== first));
    await sleep(30_000);
    assert.equal(running(world), 'web');
    await world.must('app start shop db');
    assert.equal(running(world), 'db,web');
  },

  async 'daily work: one container of a stopped app starts with what it needs, and app up starts all'(world) {
    await Owner.setUp(world, 1, 0);
    await deployShop(world);
    await world.must('app stop shop web db');
    assert.equal(running(world), '');
    await world.must('app start shop db');
    assert.equal(running(world), 'db');
    await world.must(`app up ${FOLDER} --yes`);
    assert.equal(running(world), 'db,web');
    await world.must('app stop shop');
    await world.must('app start shop web');
    assert.equal(running(world), 'db,web');
  },

  async 'daily work: a service of an inactive profile runs beside a crashing app, which stays as it is'(world) {
    await Owner.setUp(world, 1, 0);
    const [a] = world.machines;
    await deployShop(world);
    const revisionOf = async () => (await a.api('services.list', {}))[0].revision;
    const before = await revisionOf();
    programsOf(world)
      .find(({ context }) => context.container === 'web')!
      .context.exit(3);
    assert.match((await world.robonet('app run shop tools -- true')).err, REACHES_PODMAN);
    assert.equal(await revisionOf(), before);

    await world.must('app stop shop --yes');
    assert.match((await world.robonet('app run shop tools --yes -- true')).err, REACHES_PODMAN);
    assert.equal(running(world), 'db');
  },

  async 'daily work: a service of an inactive profile gets a grant only with an approval'(world) {
    await Owner.setUp(world, 1, 0);
    const [a] = world.machines;
    await deployShop(world);
    const { image, pin, networks } = (await a.api('services.list', {}))[0].spec.containers.db;
    const guest = { name: 'root', spec: { image, pin, networks, privileged: true }, salt: '' };
    const unapproved = a.inAgent(({ host }) => {
      const { api } = host.platformFor(services);
      return Array.fromAsync(api.stream('services.exec', { name: 'shop', command: [], guest, input: '' }));
    });
    await assert.rejects(unapproved, /root is not approved to run with privileged mode/);
    assert.match((await world.robonet('app run shop root --yes -- true')).err, REACHES_PODMAN);
  },
};
