/** A remote device runs its own apps, and neither its card nor its identity opens anything else. */
import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import { remoteActions } from '#agent/features/interfaces/ui/panels/node-actions.ts';
import { seal } from '#agent/lib/secrets/envelope.ts';
import { IMAGE } from '../app.ts';
import { GlobalApp } from '../global-app.ts';
import { interrupted, onEachSize } from '../interruption.ts';
import { SHARED_FOLDER } from '../os/files.ts';
import { sleep } from '../os/time.ts';
import { BACKUP, Owner } from '../owner.ts';
import { press } from '../page.ts';
import { inFeature, joinAsRemote, revealedBy } from '../remote-device.ts';
import type { Scenario } from '../world.ts';

const OWN = ['the password of cabin', 'the files of cabin', 'the data of cabin'];

const volumeOf = (machine, app) => machine.programs(app)[0]?.context.volumes.get('/data');
const viewOf = async (world, { name }) =>
  (await world.machines[0].api('status')).nodes.find((node) => node.name === name);

async function deploy(
  world,
  name,
  settings,
  { image = IMAGE, mode = 'replicated', password = `password-of-${name}` } = {},
) {
  const folder = `${SHARED_FOLDER}/${name}`;
  mkdirSync(folder, { recursive: true });
  writeFileSync(`${folder}/.env`, `PASSWORD=${password}\n`);
  writeFileSync(`${folder}/app.conf`, `configuration-of-${name}`);
  writeFileSync(
    `${folder}/compose.yaml`,
    `services:
  web:
    image: ${image}
    restart: unless-stopped
    environment: {PASSWORD: '\${PASSWORD}'}
    healthcheck: {test: [CMD, 'true'], interval: 3s}
    volumes: ['data:/data', './app.conf:/app.conf:ro']
    deploy: {mode: ${mode}}
volumes: {data: {}}
x-robonet: {${settings}}
`,
  );
  await world.must(`app up ${folder} --yes`);
  for (const machine of world.machines) volumeOf(machine, name)?.write('planted', `data-of-${name}`);
  return {
    [`the password of ${name}`]: password,
    [`the files of ${name}`]: `configuration-of-${name}`,
    [`the data of ${name}`]: `data-of-${name}`,
  };
}

async function setSecret(world, value, choice) {
  const [a] = world.machines;
  const readers = await a.api('secrets.readers', { name: 'token', ...choice });
  await a.api('secrets.set', { name: 'token', envelope: seal('token', value, readers) });
  await sleep(1_000);
}

/** cabin is meant for the device, and vault for any node. */
async function plant(world, owner, device) {
  const [a] = world.machines;
  await owner.pushImage('localhost/vault:1', 'vault');
  const apps = {
    ...(await deploy(world, 'cabin', `on: [${device.name}]`)),
    ...(await deploy(world, 'vault', '', { image: 'localhost/vault:1' })),
  };
  await inFeature(a, 's3', async ({ use }) =>
    (await (await use('objects')).open()).put('name-of-a-letter', [Buffer.from('Dear Kim')]),
  );
  await world.must('https local');
  for (const { name } of world.machines) await world.must(`node allow ${name} secrets`);
  await sleep(1_000);
  await setSecret(world, 'value-of-token', { all: true });
  await world.must(`node confirm ${device.name}`);
  await world.must(`node prepare ${device.name} --yes`);
  await sleep(20_000);
  const pem = await inFeature(a, 'ingress', async ({ use }) => (await use('secrets')).read('https.local', 'test'));
  return {
    ...apps,
    'the key of files and backups': await a.api('objects.key'),
    'the HTTPS key': /PRIVATE KEY-----\n.*\n(.{24})/.exec(pem)[1],
    'the secret token': 'value-of-token',
  };
}

async function problemsOf(world) {
  const { problems } = JSON.parse((await world.robonet('status --json')).out);
  return problems.map(({ code, text }) => `${code} ${text}`).join('\n');
}

async function assertPeersRefuse(world, device) {
  const [a] = world.machines;
  const digestOf = async (image) => (await a.api('images.resolve', { image })).digest;
  const own = await digestOf(IMAGE);
  const other = await digestOf('localhost/vault:1');
  const fetch = (image, digest) =>
    inFeature(device, 'images', ({ streams }) =>
      Array.fromAsync(streams.open('a', 'images.own-blob', { image, digest, offset: 0 })),
    );
  await fetch(own, own);
  await assert.rejects(fetch(other, other), /not part of an app/);
  await assert.rejects(fetch(own, other), /not part of an app/);
  await inFeature(device, 'volumes', async ({ rpc, node, store, members }) => {
    await assert.rejects(rpc.call('a', 'volumes.report', { service: 'vault' }));
    await assert.rejects(rpc.call('a', 'services.report', {}), /is a remote device/);
    await assert.rejects(
      node.request(members.find('a').aid, 'task.busy?', new Uint8Array(0), 5_000),
      /is a remote device/,
    );
    const { value, revision } = store.local.get('trusted/sets/cabin');
    const swap = (input) => assert.rejects(rpc.call('a', 'volumes.swap', input), /may not make this change/);
    await swap({ service: 'cabin', revision, value: { ...value, standbys: [members.find('a').aid] } });
    await swap({ service: 'unborn', revision: 0, value: { ...value, volumes: {} } });
  });
  assert.match((await world.robonet(`voters add ${device.name}`)).err, /cannot vote/);
  assert.match((await world.robonet('kv put door open', device)).err, /only its own keys/);
}

export const scenarios: Record<string, Scenario> = {
  async 'an invited device gets its own apps, updates and backups, and nothing else'(world) {
    const owner = await Owner.setUp(world, 1, 0);
    const device = await joinAsRemote(world, await world.addMachine());
    const planted = await plant(world, owner, device);
    await world.must(`backup run ${BACKUP} --system-disk`);
    assert.deepEqual(
      await revealedBy(world.machines[0], planted),
      Object.keys(planted).filter((name) => name !== 'the data of cabin'),
    );
    assert.deepEqual(await revealedBy(device, planted), OWN);
    await assertPeersRefuse(world, device);

    volumeOf(device, 'cabin').write('planted', 'spoilt');
    await world.must(`backup restore cabin --from ${BACKUP} --yes`);
    assert(await world.until(() => volumeOf(device, 'cabin')?.read('planted') === 'data-of-cabin'));
    await deploy(world, 'cabin', 'on: [b]', { password: 'second-password' });
    assert.equal(device.programs('cabin')[0].context.environment.PASSWORD, 'second-password');
    assert.doesNotMatch(await problemsOf(world), /remote|EXPOSED|UNPREPARED|LOOP|SENTINEL/);
  },

  async 'a removed app returns to its device from a backup, and can then move to the main site'(world) {
    await Owner.setUp(world, 1, 0);
    const device = await joinAsRemote(world, await world.addMachine());
    await deploy(world, 'cabin', 'on: [b]');
    await world.must(`backup run ${BACKUP} --system-disk`);
    await world.must('app down cabin');
    await world.must('volume remove cabin --yes');
    await world.must(`backup restore cabin --from ${BACKUP} --yes`);
    assert(await world.until(() => volumeOf(device, 'cabin')?.read('planted') === 'data-of-cabin'));
    const { out } = await world.robonet('status', device);
    assert.match(out, /a remote device checks only itself/);
    assert.doesNotMatch(out, /unknown|warning/);
    await world.must(`app up ${SHARED_FOLDER}/cabin --on a --yes`);
    assert(await world.until(() => volumeOf(world.machines[0], 'cabin')?.read('planted') === 'data-of-cabin'));
  },

  async 'a device gets a global app by the labels that an admin gave it'(world) {
    await Owner.setUp(world, 1, 0);
    const sensor = new GlobalApp(world);
    await sensor.deploy();
    await world.must('node label a role=safe');
    await sleep(1_000);
    const planted = await deploy(world, 'safe', 'needs: role=safe', { mode: 'global' });
    const device = await joinAsRemote(world, await world.addMachine());
    assert(await world.until(() => sensor.releases() === '1,1'), sensor.releases());
    assert.equal((await sensor.deploy()).code, 0);
    await world.must('node confirm b');
    await inFeature(device, 'kv', ({ announce }) => announce({ skills: ['role=safe'] }));
    await sleep(40_000);
    assert.equal(sensor.releases(), '2,2');
    assert.deepEqual(await revealedBy(device, planted), []);
    await world.must('node label b role=safe');
    assert(await world.until(() => volumeOf(device, 'safe')));
  },

  async 'a member hands over what it holds, and the keys that it knew are named until they are replaced'(world) {
    const owner = await Owner.setUp(world, 2, 0);
    const [a, device] = world.machines;
    const planted = await plant(world, owner, device);
    await world.robonet('volume move vault --to b');
    assert.deepEqual(await revealedBy(device, planted), Object.keys(planted));
    const { aid } = await viewOf(world, device);
    await assert.rejects(a.api('members.set-remote', { node: aid, remote: true }), /volumes of vault/);

    const plan = await world.must('node remote b --dry-run');
    for (const advice of [/secret set token/, /private values of vault/, /https local --renew/, /store key/])
      assert.match(plan, advice);
    assert.match(plan, /all but its own apps and data/);
    assert.doesNotMatch(plan, /cabin/);
    const view = await viewOf(world, device);
    await press(world, (api) => remoteActions(api, view)[0], {});
    await sleep(70_000);
    assert.equal(volumeOf(a, 'vault').read('planted'), 'data-of-vault');
    assert.equal(volumeOf(device, 'cabin').read('planted'), 'data-of-cabin');
    assert.deepEqual(await revealedBy(device, planted), [
      ...OWN,
      'the password of vault',
      'the HTTPS key',
      'the secret token',
    ]);
    assert.equal((await a.api('objects.data-keys')).length, 1);
    assert.match(await problemsOf(world), /can still decrypt the secret token/);
    await assertPeersRefuse(world, device);

    await setSecret(world, 'replaced-token', {});
    await world.must('https local --renew');
    await deploy(world, 'vault', '', { image: 'localhost/vault:1', password: 'replaced-password' });
    await sleep(70_000);
    assert.deepEqual(
      await revealedBy(device, { token: 'replaced-token', vault: 'replaced-password', key: planted['the HTTPS key'] }),
      [],
    );
    assert.doesNotMatch(await problemsOf(world), /remote|EXPOSED/);

    await world.must('node remote b --undo --yes');
    assert(await world.until(async () => (await world.robonet('store ls', device)).out.includes('name-of-a-letter')));
  },

  async 'an invitation admits nobody before its mark is approved'(world) {
    await Owner.setUp(world, 2, 0);
    const { token } = await inFeature(world.machines[1], 'members', ({ api }) => api.call('invite', { remote: true }));
    const device = await world.addMachine();
    const refusal = await device.api('join', { mode: 'token', token }).then(() => '', String);
    await sleep(5_000);
    assert.equal(await viewOf(world, device), undefined);
    assert.match(refusal + (await device.api('status')).stateReason, /does not permit/);
  },

  async 'a verified device is not chosen as the third voter, and repairs no quorum'(world) {
    await Owner.setUp(world, 2, 0);
    const device = await joinAsRemote(world, await world.addMachine());
    const codes = [];
    world.machines[0].agent.node.onEvent(({ code }) => codes.push(code));
    await world.must('node verify c');
    await sleep(180_000);
    assert.doesNotMatch(codes.join(), /VOTERS_/);
    world.machines[0].powerCut();
    await sleep(60_000);
    assert.match((await world.robonet('voters repair --dry-run', device)).err, /cannot become the voter/);
  },

  ...onEachSize(
    'tasks.make-remote',
    async (world, nodes) => {
      await Owner.setUp(world, nodes, 1);
      const device = world.machines.at(-1);
      await world.robonet(`volume move app1 --to ${device.name}`);
      const { operation } = await interrupted(world, `node remote ${device.name} --yes`);
      assert.equal(operation.state, 'done', JSON.stringify(operation.error));
      const [app] = world.apps;
      assert(await world.until(() => world.serves(app) && app.holder !== device));
      const { voter, access, capabilities } = await viewOf(world, device);
      assert.deepEqual([voter, access.remote, capabilities.drain], [false, true, undefined]);
    },
    { quick: 3, alone: ['node remote a --yes', /own mark/] },
  ),
};
