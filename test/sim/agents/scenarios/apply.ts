/** An apply file whose command is killed after its signature. */
import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import { interrupted } from '../interruption.ts';
import { SHARED_FOLDER } from '../os/files.ts';
import { Owner } from '../owner.ts';
import type { Scenario, World } from '../world.ts';

const FILE = `settings:
  tasks_per_user: 8
services:
  clock: {command: serve}
apps:
  app1: {file: [app1]}
`;

async function apply(world: World, nodes: number): Promise<void> {
  await Owner.setUp(world, nodes, 0);
  if (nodes === 2) await world.must('voters add b');
  await world.must('service run old -- serve');
  const app = world.addApp();
  mkdirSync(`${SHARED_FOLDER}/app1`);
  writeFileSync(`${SHARED_FOLDER}/app1/compose.yaml`, app.nextCompose('good'));
  writeFileSync(`${SHARED_FOLDER}/app1/.env`, `PASSWORD=${app.password}\n`);
  writeFileSync(`${SHARED_FOLDER}/mesh.yaml`, FILE);
  const line = `apply ${SHARED_FOLDER}/mesh.yaml --prune --yes`;

  const { operation, cuts } = await interrupted(world, line);

  assert.deepEqual([operation.state, operation.error], ['done', null]);
  assert.deepEqual(cuts, ['changing the settings', 'deploying clock', 'deploying app1', 'removing old']);
  assert(await world.until(() => world.serves(app)));
  assert.match(await world.must(`${line} --dry-run`), /would change nothing/);
}

export const scenarios: Record<string, Scenario> = {
  'an apply file is applied unattended on one node (long)': (world) => apply(world, 1),
  'an apply file is applied unattended on two nodes (long)': (world) => apply(world, 2),
  'an apply file is applied unattended on three nodes': (world) => apply(world, 3),
};
