/** A mesh with as many apps and names as it may have. */
import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import { INGRESS_LIMITS } from '#agent/features/deploy/ingress/limits.ts';
import { SERVICE_LIMITS } from '#agent/features/deploy/services/public/limits.ts';
import { HOUR } from '#core/time/time.ts';
import { IMAGE } from '../app.ts';
import { visit } from '../browser.ts';
import { SHARED_FOLDER } from '../os/files.ts';
import { sleep } from '../os/time.ts';
import { Owner } from '../owner.ts';
import type { Scenario, World } from '../world.ts';

const nameOf = (index: number): string => `household-app-${index}`;

/** Every tenth app has a volume. Returns the app's folder. */
function writeApp(index: number, release = 1): string {
  const folder = `${SHARED_FOLDER}/${nameOf(index)}`;
  const web = { image: IMAGE, ports: [`${10_000 + index}:8080`], environment: { RELEASE: String(release) } };
  const withVolume = { services: { web: { ...web, volumes: ['data:/data'] } }, volumes: { data: {} } };
  mkdirSync(folder, { recursive: true });
  writeFileSync(`${folder}/compose.yaml`, JSON.stringify(index % 10 === 0 ? withVolume : { services: { web } }));
  return folder;
}

/** Deploys that many apps with one command, and then edits and visits some. */
async function deployMany(world: World, nodes: number, count: number): Promise<void> {
  await Owner.setUp(world, nodes, 0);
  const indexes = Array.from({ length: count }, (_, index) => index);
  const apps = Object.fromEntries(indexes.map((index) => [nameOf(index), { file: [writeApp(index)] }]));
  writeFileSync(`${SHARED_FOLDER}/mesh.yaml`, JSON.stringify({ apps }));
  world.patienceMs = HOUR;
  await world.must(`apply ${SHARED_FOLDER}/mesh.yaml --yes`);
  await world.must(`app up ${writeApp(0, 2)} --yes`);
  // A proxy learns of another node's replica at its next poll.
  await sleep(2_000);

  assert.match(await world.must('status'), new RegExp(`${count} of ${count} services healthy`));
  for (const index of [0, count >> 1, count - 1]) assert.equal(await visit(nameOf(index)), null);
}

export const scenarios: Record<string, Scenario> = {
  async 'one command deploys twelve apps, and each answers at its name'(world) {
    await deployMany(world, 2, 12);
  },

  async 'a mesh holds 500 apps with their names, and refuses a further one (long)'(world) {
    assert.deepEqual([SERVICE_LIMITS.servicesMax, INGRESS_LIMITS.namesMax], [500, 500]);
    await deployMany(world, 2, 500);
    assert.match((await world.robonet(`app up ${writeApp(500)} --yes`)).err, /at most 500 services/);
    assert.match((await world.robonet('name add printer --port 631')).err, /at most 500 names/);
  },
};
