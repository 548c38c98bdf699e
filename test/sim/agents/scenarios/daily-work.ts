/** An owner's everyday commands for single containers. */
import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import { IMAGE } from '../app.ts';
import { inject } from '../faults.ts';
import { SHARED_FOLDER } from '../os/files.ts';
import { sleep } from '../os/time.ts';
import { Owner } from '../owner.ts';
import type { Scenario, World } from '../world.ts';

const FOLDER = `${SHARED_FOLDER}/shop`;

async function deployShop(world: World, more = ''): Promise<void> {
  mkdirSync(FOLDER, { recursive: true });
  writeFileSync(
    `${FOLDER}/compose.yaml`,
    `services:
  db: {image: ${IMAGE}, restart: always, volumes: ['data:/data'], healthcheck: {test: [CMD, 'true'], interval: 3s}}
  web: {image: ${IMAGE}, restart: always, ports: ['8200:8080'], depends_on: {db: {condition: service_healthy}}}
  tools: {image: ${IMAGE}, profiles: [tools], ports: ['8201:8080'], depends_on: [db]}
volumes: {data: {}}
${more}`,
  );
  await world.must(`app up ${FOLDER} --yes`);
}

const hostOf = (world: World) => world.machines.find((machine) => machine.programs('shop').length > 0)!;
const programsOf = (world: World) => world.machines.flatMap((machine) => machine.programs('shop'));
const running = (world: World): string =>
  programsOf(world)
    .map(({ context }) => context.container)
    .sort()
    .join();

export const scenarios: Record<string, Scenario> = {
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

  async 'daily work: a service of an inactive profile is added for app run, and never starts by itself'(world) {
    await Owner.setUp(world, 1, 0);
    await deployShop(world);
    const before = programsOf(world);
    const { err } = await world.robonet('app run shop tools --yes -- true');
    assert.match(err, /a simulated container runs no commands/);
    await sleep(30_000);
    assert.deepEqual(programsOf(world), before);
    const [view] = await world.machines[0].api('services.list', {});
    assert.deepEqual(
      [view.state, view.spec.onDemand, view.spec.containers.tools.ports],
      ['healthy', ['tools'], undefined],
    );
    await world.must('app restart shop');
    assert.equal(running(world), 'db,web');
  },
};
