/** What an app keeps besides its named volumes. */
import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { IMAGE } from '../app.ts';
import { SHARED_FOLDER } from '../os/files.ts';
import { sleep } from '../os/time.ts';
import { Owner } from '../owner.ts';
import type { Scenario, World } from '../world.ts';

/** Writes a project with one container `web`, and returns its folder. */
function project(name: string, web = {}, files = {}, more = {}): string {
  const compose = { services: { web: { image: IMAGE, restart: 'always', ...web } }, ...more };
  for (const [path, text] of Object.entries({ 'compose.yaml': JSON.stringify(compose), ...files })) {
    mkdirSync(dirname(`${SHARED_FOLDER}/${name}/${path}`), { recursive: true });
    writeFileSync(`${SHARED_FOLDER}/${name}/${path}`, text);
  }
  return `${SHARED_FOLDER}/${name}`;
}

const nodeOf = (world: World, app: string) =>
  world.members.find((machine) => machine.programs(app).some((program) => program.isHealthy()));

export const scenarios: Record<string, Scenario> = {
  async 'a stopped app keeps its containers on its node, until it is removed'(world) {
    await Owner.setUp(world, 2, 0);
    const keepers = (app) => world.members.filter(({ workloads }) => workloads.manager.kept.has(app));
    await world.must(`app up ${project('plain')}`);
    await world.must(`app up ${project('saving', { volumes: ['/data'] })}`);
    for (const app of ['plain', 'saving']) {
      const node = nodeOf(world, app);
      await world.must(`app stop ${app}`);
      // The node is now the busier one.
      await world.must(`service run beside-${app} --on ${node.name} -- serve`);
      await sleep(20_000);
      assert.deepEqual(keepers(app), [node]);
      await world.must(`app start ${app}`);
      assert.equal(nodeOf(world, app), node);
      await world.must(`app stop ${app}`);
      await world.must(`app down ${app}`);
      assert(await world.until(() => keepers(app).length === 0, 5_000));
    }
  },
};
