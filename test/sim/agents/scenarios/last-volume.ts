/** An update that removes an app's last volume is an update like any other. */
import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import { IMAGE } from '../app.ts';
import { SHARED_FOLDER } from '../os/files.ts';
import { sleep } from '../os/time.ts';
import { Owner } from '../owner.ts';
import type { Scenario, World } from '../world.ts';

const FOLDER = `${SHARED_FOLDER}/notes`;

function up(world: World, settings: object) {
  const web = { image: IMAGE, restart: 'always', ports: ['8301:8080'], ...settings };
  mkdirSync(FOLDER, { recursive: true });
  writeFileSync(`${FOLDER}/compose.yaml`, JSON.stringify({ services: { web }, volumes: { data: {} } }));
  return world.robonet(['app', 'up', FOLDER, '--yes']);
}

const programOf = (world: World) => world.machines.flatMap((machine) => machine.programs('notes'))[0];
const volumeOf = (world: World) => programOf(world)?.context.volumes.get('/data');

async function setUp(world: World, nodes: number): Promise<void> {
  await Owner.setUp(world, nodes, 0);
  assert.equal((await up(world, { volumes: ['data:/data'] })).code, 0);
  volumeOf(world).write('note', 'kept');
  await sleep(20_000);
}

export const scenarios: Record<string, Scenario> = {
  async 'a version without volumes starts once, and the volume stays for a rollback'(world) {
    await setUp(world, 3);
    const { code, err } = await up(world, {});
    assert.equal(code, 0, err);
    const started = programOf(world);
    await sleep(30_000);
    assert(programOf(world) === started, 'the new version was restarted');
    assert.equal(volumeOf(world), undefined);

    await world.must('app rollback notes --yes');
    assert.equal(volumeOf(world).read('note'), 'kept');
  },

  async 'the earlier version keeps its volume until a version without volumes has proved itself'(world) {
    await setUp(world, 1);
    const earlier = programOf(world);
    const result = up(world, { environment: { BEHAVIOUR: 'hangs' }, healthcheck: { test: 'true', interval: '3s' } });
    assert(await world.until(() => ![earlier, undefined].includes(programOf(world)), 30_000, 100));
    await sleep(5_000);
    await assert.rejects(world.machines[0].api('volumes.remove', { volume: 'notes' }), /uses them/);

    await world.must('app rollback notes --yes');
    assert.notEqual((await result).code, 0);
    assert.equal(volumeOf(world).read('note'), 'kept');
  },
};
