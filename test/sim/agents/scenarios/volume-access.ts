/** A node without an admin's key reads the volumes of an app only if it may read the app's values. */
import assert from 'node:assert/strict';
import { SOCKET_PATH } from '#agent/api/client.ts';
import { runRobonet } from '#test/kit/command-line.ts';
import { IMAGE } from '../app.ts';
import { SHARED_FOLDER } from '../os/files.ts';
import { sleep } from '../os/time.ts';
import { BACKUP, Owner } from '../owner.ts';
import { inFeature } from '../remote-device.ts';
import type { Scenario, World } from '../world.ts';

const name = 'wiki';
const VOLUME = 'dir.config';
const volume = `${name}/${VOLUME}`;
const path = 'config.yml';
const PASSWORD = 'word: quince';
const REFUSED = /that somebody else deployed, so only an admin may/;

/** Returns a project whose only value is in a writable folder. */
function project(text = PASSWORD, volumes = ['./config:/config']) {
  const compose = JSON.stringify({ services: { web: { image: IMAGE, restart: 'always', volumes } } });
  const files = { 'compose.yaml': compose, [`config/${path}`]: text };
  return { name, target: { kind: 'compose', source: { files } } };
}

async function deploy(world: World, machine, request): Promise<void> {
  const { id } = await machine.apiWithoutKey('services.deploy', request);
  const state = () => machine.api('services.deployment', { name, id });
  assert(await world.until(async () => (await state()).phase === 'done', 30_000), JSON.stringify(await state()));
  await sleep(5_000);
}

/** `a` deploys the app without a key, so that it is not protected. */
async function setUp(world: World) {
  await Owner.setUp(world, 3, 0);
  await deploy(world, world.machines[0], project());
  return world.machines;
}

const withoutKey = (machine, line: string) =>
  machine
    .spawn()
    .run(() =>
      runRobonet(SOCKET_PATH, line.split(' '), AbortSignal.timeout(60_000), { HOME: `${SHARED_FOLDER}/guest` }),
    );

const stream = (machine, method: string, input: object) =>
  inFeature(machine, 'volumes', async (platform) => {
    const { api } = platform.as(platform.authority.ofClient(undefined, undefined));
    return Array.fromAsync(await api.stream(method, input));
  });

const read = async (machine) => Buffer.concat(await stream(machine, 'volumes.read-file', { volume, path })).toString();

/** Runs a command without a key, and approves the one request that it makes. */
async function approved(world: World, machine, line: string) {
  const ended = withoutKey(machine, line);
  const open = async () => (await machine.api('status')).approvals.find(({ phase }) => phase === 'open');
  if (!(await world.until(open, 20_000))) assert.fail(`${line} asks for no approval: ${JSON.stringify(await ended)}`);
  await world.must(`approve ${(await open()).id} --yes`);
  const { code, out, err } = await Promise.race([ended, sleep(65_000).then(() => ({ err: `${line} does not end` }))]);
  assert.equal(code, 0, out + err);
  return out;
}

export const scenarios: Record<string, Scenario> = {
  async 'volume access: only the node that deployed an app reads its volumes without an approval'(world) {
    const [a, b] = await setUp(world);
    assert.equal(await read(a), PASSWORD);
    const { snapshot } = await b.apiWithoutKey('volumes.take-snapshot', { volume });
    for (const [method, input] of [
      ['volumes.export', { volume }],
      ['volumes.export', { volume: VOLUME, snapshot }],
      ['volumes.files', { volume }],
      ['volumes.read-file', { volume, path, snapshot }],
      ['volumes.read-files', { volume, names: [path] }],
      ['services.exec', { name, command: ['cat'] }],
    ])
      await assert.rejects(stream(b, method, input), REFUSED, method);
    const claim = { service: name, folders: [], proof: '0'.repeat(64), isComplete: true };
    await assert.rejects(b.apiWithoutKey('volumes.claim-folders', claim), REFUSED);

    const holder = world.machines.find((machine) => machine.programs(name).length > 0);
    const other = world.machines.find((machine) => machine !== a && machine !== holder);
    const ofVolume = { service: name, name: VOLUME };
    for (const [method, input] of [
      ['volumes.pack', ofVolume],
      ['volumes.files-here', ofVolume],
      ['volumes.read-here', { ...ofVolume, path }],
      ['volumes.read-snapshot-here', { ...ofVolume, path, snapshot }],
      ['volumes.read-files-here', { ...ofVolume, names: [path] }],
    ]) {
      const call = inFeature(other, 'volumes', ({ streams }) =>
        Array.fromAsync(streams.open(holder.name, method, input)),
      );
      await assert.rejects(call, REFUSED, method);
    }
    assert.match(await approved(world, b, `volume files ${volume}`), /config\.yml/);
  },

  async 'volume access: the backup of a volume has the same readers'(world) {
    const [a, b] = await setUp(world);
    await world.must(`backup run ${BACKUP} --system-disk`);
    await assert.rejects(b.apiWithoutKey('backups.may-browse', { path: volume }), REFUSED);
    await a.apiWithoutKey('backups.may-browse', { path: volume });
    const sources = [{ source: { service: name, volume: VOLUME }, excludes: [] }];
    await assert.rejects(b.apiWithoutKey('backups.watch', { sources, step: 'look' }), REFUSED);
  },

  async "volume access: another node's program gets a volume with the owner's files only with an approval"(world) {
    const [a, b] = await setUp(world);
    const needsApproval = async (machine, request) =>
      (await machine.apiWithoutKey('services.plan', request)).needsApproval;
    assert.equal(await needsApproval(b, project('word: own')), true);
    assert.equal(await needsApproval(b, project()), false);
    assert.equal(await needsApproval(b, { name, target: { kind: 'restart' } }), false);
    assert.equal(await needsApproval(a, project('word: own')), false);

    // A plan shows both versions of a file that the app has changed too.
    const holder = world.machines.find((machine) => machine.programs(name).length > 0);
    holder.programs(name)[0].context.volumes.get('/config').write(path, 'word: medlar');
    const conflictFor = (machine) => machine.apiWithoutKey('services.plan', project('word: own')).then(String, String);
    assert.match(await conflictFor(a), /both you and wiki[^]*medlar/);
    assert.match(await conflictFor(b), /both you and wiki/);
    assert.doesNotMatch(await conflictFor(b), /medlar/);

    await deploy(world, b, project('', ['/data']));
    await assert.rejects(read(b), REFUSED);
    assert.equal(await needsApproval(b, project('word: medlar')), true);
  },

  async 'volume access: the volumes of a removed app stay closed until they are deleted'(world) {
    const [a, b] = await setUp(world);
    await b.apiWithoutKey('services.stop', { name });
    await assert.rejects(read(b), REFUSED);
    assert.equal(await read(a), PASSWORD);
    assert.equal((await b.apiWithoutKey('services.plan', project('word: own'))).needsApproval, true);

    await world.must(`volume remove ${name} --yes`);
    await sleep(10_000);
    await deploy(world, b, project('word: own'));
    assert.equal(await read(b), 'word: own');

    await a.apiWithoutKey('services.stop', { name });
    // The history of a removed app expires when many others are removed.
    await inFeature(a, 'services', ({ store }) => store.delete(`trusted/histories/${name}`));
    await assert.rejects(read(a), REFUSED);
  },
};
