/** An apply file whose command is killed after its signature. */
import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import { interrupted, onEachSize } from '../interruption.ts';
import { SHARED_FOLDER } from '../os/files.ts';
import { Owner } from '../owner.ts';
import type { Behaviour } from '../program.ts';
import type { Scenario, World } from '../world.ts';

const FILE = `settings:
  tasks_per_user: 8
services:
  clock: {command: serve}
apps:
  app1: {file: [app1]}
`;

async function apply(world: World, nodes: number, options?: object): Promise<void> {
  await Owner.setUp(world, nodes, 0);
  if (nodes === 2) await world.must('voters add b');
  await world.must('service run old -- serve');
  const app = world.addApp();
  mkdirSync(`${SHARED_FOLDER}/app1`);
  writeFileSync(`${SHARED_FOLDER}/app1/compose.yaml`, app.nextCompose('good'));
  writeFileSync(`${SHARED_FOLDER}/app1/.env`, `PASSWORD=${app.password}\n`);
  writeFileSync(`${SHARED_FOLDER}/mesh.yaml`, FILE);
  const line = `apply ${SHARED_FOLDER}/mesh.yaml --prune --yes`;

  const { operation, cuts } = await interrupted(world, line, options);

  assert.deepEqual([operation.state, operation.error], ['done', null]);
  assert.deepEqual(cuts, ['changing the settings', 'deploying clock', 'deploying app1', 'removing old']);
  assert(await world.until(() => world.serves(app)));
  // As in any deployment, a node that was off and has no secret yet has not got the password.
  const remaining = options === undefined ? /nothing to do/ : /^(?:nothing to do.*\n|.*private values.*\n)+$/;
  assert.match(await world.must(`${line} --dry-run`), remaining);
}

/** Writes an apply file with one new app for each behaviour, and returns the command line. */
function applyApps(world: World, behaviours: readonly Behaviour[], extras: Record<string, string> = {}): string {
  const entries = behaviours.map((behaviour) => {
    const app = world.addApp();
    app.extras = extras[app.name] ?? '';
    mkdirSync(`${SHARED_FOLDER}/${app.name}`);
    writeFileSync(`${SHARED_FOLDER}/${app.name}/compose.yaml`, app.nextCompose(behaviour));
    writeFileSync(`${SHARED_FOLDER}/${app.name}/.env`, `PASSWORD=${app.password}\n`);
    return `  ${app.name}: {file: [${app.name}]}\n`;
  });
  writeFileSync(`${SHARED_FOLDER}/mesh.yaml`, `apps:\n${entries.join('')}`);
  return `apply ${SHARED_FOLDER}/mesh.yaml --yes`;
}

export const scenarios: Record<string, Scenario> = {
  ...onEachSize('apply.file', apply),
  'an apply file moves to another node after each step': (world) => apply(world, 3, { failsOver: true }),
  'an apply file is applied although its node dies (long)': (world) => apply(world, 3, { losesFirstNode: true }),

  async 'apply starts new apps together, but one that names another after it'(world) {
    await Owner.setUp(world, 1, 0);
    const line = applyApps(world, ['good', 'good', 'good'], { app3: 'x-source: http://app1.local\n' });
    const [first, second, third] = world.apps;
    const applying = world.must(line);
    const states = async () => (await world.machines[0].api('services.list')).map(({ state }) => state);

    await world.until(() => second.starts.length > 0, 60_000, 50);
    assert.deepEqual(await states(), ['starting', 'starting']);
    await world.until(() => third.starts.length > 0, 60_000, 50);
    assert.deepEqual(await states(), ['healthy', 'healthy', 'starting']);
    await applying;
    assert(await world.until(() => [first, second, third].every((app) => world.serves(app))));
  },

  async 'apply finishes the apps beside a failed one, and starts no further app'(world) {
    await Owner.setUp(world, 1, 0);
    const line = applyApps(world, ['exits', 'good', 'exits', 'good'], { app4: 'x-source: http://app2.local\n' });

    const { code, err } = await world.robonet(line);

    assert.equal(code, 1);
    assert.match(err.replaceAll(/\s+/g, ' '), /app1 is failing.*; app3 is failing.*\(skipped: deploying app4\)/);
    assert(await world.until(() => world.serves(world.apps[1])));
    assert.deepEqual(world.apps[3].starts, []);
  },

  async 'apply continues its concurrent apps after a power cut at each commit'(world) {
    await Owner.setUp(world, 1, 0);
    const { operation, cuts } = await interrupted(world, applyApps(world, ['good', 'good', 'good']));
    assert.deepEqual([operation.state, operation.error], ['done', null]);
    assert.match(cuts.join(), /^deploying app\d/);
    assert(await world.until(() => world.apps.every((app) => world.serves(app))));
  },

  async 'a failed apply names what it has skipped'(world) {
    await Owner.setUp(world, 1, 0);
    await world.must('service run old -- serve');
    const services = 'services:\n  first: {command: serve, needs: [room=attic]}\n  second: {command: serve}\n';
    writeFileSync(`${SHARED_FOLDER}/mesh.yaml`, `settings:\n  tasks_per_user: 8\n${services}`);
    for (const line of [`apply ${SHARED_FOLDER}/mesh.yaml --prune --yes`, 'status']) {
      const { out, err } = await world.robonet(line);
      assert.match((out + err).replaceAll(/\s+/g, ' '), /skipped: deploying second, removing old/);
    }
  },
};
