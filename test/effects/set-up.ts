/**
 * Builds the scene. a is a voter and has the scheduled backup, and a or c run the apps. b is the member whose socket and agent make
 * calls without a key. d is switched off. b and d each hold the only copy of an app's data. e is a remote device.
 */
import { writeFileSync } from 'node:fs';
import { seal } from '#agent/lib/secrets/envelope.ts';
import { stageFacts } from '#test/kit/stage-facts.ts';
import { imageWithoutPrograms } from '#test/lan/stage/container-image.ts';
import { joinAsRemote } from '../sim/agents/remote-device.ts';
import { IMAGE } from '../sim/agents/app.ts';
import { SHARED_FOLDER } from '../sim/agents/os/files.ts';
import { sleep } from '../sim/agents/os/time.ts';
import { type Caller, connections } from './callers.ts';
import { APPS } from './example.ts';
import { BACKUP, PUBLIC_FILE, type Scene } from './scene.ts';

export interface Callers {
  readonly api: readonly Caller[];
  readonly peer: readonly Caller[];
  /** It makes the changes that the others may not. */
  readonly admin: Caller;
}

/** The machines that `setUp` adds. */
export const LASTING_MACHINES = 5;

const PASSWORD = 'planted-password-of-vault';

/** `release` makes a new version. */
export function composeTarget(app: string, release = 'first', placement = '{on: [a, c]}') {
  const password = app === 'vault' ? ', PASSWORD: "${PASSWORD}"' : '';
  const compose = `services:
  web:
    image: ${app === 'vault' ? 'localhost/vault:1' : IMAGE}
    restart: unless-stopped
    environment: {RELEASE: ${release}${password}}
    healthcheck: {test: [CMD, 'true'], interval: 2s, start_interval: 100ms, start_period: 1s}
    volumes: ['data:/data']
volumes: {data: {}}
x-robonet: ${placement}
`;
  const files = { 'compose.yaml': compose, ...(app === 'vault' && { '.env': `PASSWORD=${PASSWORD}\n` }) };
  return { kind: 'compose', source: { files } };
}

/** Only an admin's deployment protects an app. */
export async function deploy(scene: Scene, name: string, target = composeTarget(name)): Promise<void> {
  const input = { name, target };
  const { id } = await (name.startsWith('vault')
    ? scene.run('services.deploy', input)
    : scene.runAsMember('services.deploy', input));
  let view;
  await scene.until(async () => {
    view = await scene.run('services.deployment', { name, id });
    return view.phase === 'done' || view.error !== null;
  });
  if (view.phase !== 'done') throw new Error(`${name} was not deployed: ${JSON.stringify(view)}`);
}

/** An app with planted data on one node only. */
export async function deployOnlyCopy(scene: Scene, app: string, node: string): Promise<void> {
  await deploy(scene, app, composeTarget(app, 'first', `{on: [${node}], volumes: {data: {copies: 1}}}`));
  await scene.plant(app);
}

/** A member that is switched off, and has the only copy of an app's data. It is d, unless a call has removed that. */
export async function deadHolder(scene: Scene) {
  if (scene.status().nodes.some(({ name }) => name === 'd')) return { node: 'd' };
  const machine = await scene.addMember();
  await deployOnlyCopy(scene, scene.fresh('photos'), machine.name);
  await scene.switchOff(machine);
  return { node: machine.name };
}

/** For a call that would lose an only copy, and does not accept that. */
export const REFUSES_LOSS = { fails: /only copy|nowhere else/, isLast: true } as const;

export async function sealed(scene: Scene, name: string, value: string) {
  return { name, envelope: seal(name, value, await scene.run('secrets.readers', { name, nodes: ['a'] })) };
}

async function formMesh(scene: Scene): Promise<void> {
  const { world } = scene;
  await scene.addMachine();
  await world.must('init home --no-start');
  await scene.loadOwner();
  // A quarantine would refuse b's calls for another reason than their rights.
  await scene.run('sentinel.mode', { mode: 'observe' });
  for (const _ of ['b', 'c']) await scene.addMember();
  for (const node of ['b', 'c']) await scene.run('add-voter', { node });
  // A mesh gives no vote by itself to a node whose vote was removed.
  if (scene.voters === 1) for (const node of ['b', 'c']) await scene.run('remove-voter', { node });
  await scene.addMember();
  await joinAsRemote(world, await scene.addMachine());
  await scene.run('access.verify', { node: 'e' });
}

export async function pushImages(scene: Scene): Promise<void> {
  const { architecture } = scene;
  for (const name of [IMAGE, 'localhost/vault:1']) {
    writeFileSync(`${SHARED_FOLDER}/image.tar`, await imageWithoutPrograms({ name, text: name, architecture }));
    await scene.world.must(`image push ${SHARED_FOLDER}/image.tar`);
  }
}

async function deployApps(scene: Scene): Promise<void> {
  await pushImages(scene);
  for (const app of APPS) {
    await deploy(scene, app);
    await deploy(scene, app, composeTarget(app, 'second'));
    await scene.plant(app);
  }
  await deployOnlyCopy(scene, 'diary', 'b');
  await deployOnlyCopy(scene, 'photos', 'd');
  await scene.run('ui.reserve', { name: 'vault' });
}

async function plantSecrets(scene: Scene): Promise<void> {
  const plant = (name: string, text: string, standing: string, isKey = true): void =>
    void scene.secrets.set(name, { text, standing, isKey });
  plant('the password of vault', PASSWORD, 'admin');
  plant('the data of vault', 'planted-in-vault-', 'admin', false);
  plant('the data of notes', 'planted-in-notes-', 'manager', false);
  await scene.run('secrets.set', await sealed(scene, 'token', 'planted-secret'));
  plant('the secret token', 'planted-secret', 'admin');
  await scene.run('objects.put', { name: 'letter' }, ['planted-in-letter']);
  plant('the object letter', 'planted-in-letter', 'user', false);
  plant("the store's key", await scene.run('objects.key'), 'member');
  plant(
    'the S3 secret',
    (await scene.run('s3.enable', { listen: { host: '127.0.0.1', port: 9000 } })).secretAccessKey,
    'member',
  );
  plant('the S3 secret of camera', (await scene.run('s3.add-key', { name: 'camera' })).secretAccessKey, 'member');
  plant('an invitation', (await scene.run('invite', { label: 'planted', expiresInMs: 86_400_000 })).token, 'admin');
  for (const node of ['a', 'b']) {
    const standing = node === 'b' ? 'member' : 'admin';
    const run = (method: string, input = {}) => scene.run(method, input, undefined, node);
    plant(`the next key of ${node}`, (await run('export-next-key')).nextKey, standing);
    await run('metrics.serve', { listen: { host: '127.0.0.1', port: 9100 } });
    plant(`the metrics token of ${node}`, (await run('metrics.endpoint')).token, standing);
  }
  for (const [name, { text }] of scene.secrets)
    if (typeof text !== 'string') throw new Error(`${name} was not planted`);
}

async function addCallers(scene: Scene): Promise<Callers> {
  const [a, b] = scene.world.machines;
  const callers: Caller[] = [];
  const add = (title, name, standing, machine, connect): Caller => ({ title, name, standing, machine, connect });
  const operators = {};
  // They come in through a, so that any confusion with the rights of the only voter shows.
  for (const role of ['viewer', 'user', 'admin']) {
    operators[role] = await scene.addOperator(role, role);
    callers.push(add(`the ${role}`, role, role, a, connections.operator(a, operators[role])));
  }
  for (const role of ['viewer', 'manager', 'admin']) {
    const device = await scene.addOperator(`${role}-phone`, role === 'manager' ? 'user' : role);
    await scene.run('ui.add-device', { key: device.key, role, isConfirmed: true });
    operators[device.name] = device;
    callers.push(add(`the ${role} device`, device.name, role, a, connections.page(a, device)));
  }
  callers.push(add("the admin's plugin", 'admin', 'user', a, connections.plugin(a, operators.admin)));
  callers.push(add('the keyless member', 'b', 'member', b, connections.socket(b)));
  // Changes take long, so each mesh tries them with one kind of admin and one kind of token.
  const isAlone = scene.voters === 1;
  const admin = isAlone
    ? add('the admin', 'admin', 'admin', b, connections.operator(b, operators.admin))
    : add('the admin device', 'admin-phone', 'admin', b, connections.page(b, operators['admin-phone']));
  const lesser = operators[isAlone ? 'user' : 'manager-phone'];
  const e = scene.machine('e');
  const peer = [
    add('the remote device', 'e', 'remote', e, connections.agent(e)),
    add("the remote device with an admin's token", 'admin', 'remote', e, connections.operator(e, operators.admin)),
    add('the peer', 'b', 'member', b, connections.agent(b)),
    add(`the peer with the token of ${lesser.name}`, lesser.name, 'member', b, connections.operator(b, lesser)),
  ];
  return { api: callers, peer, admin };
}

/** Returns the callers other than the owner. */
export async function setUp(scene: Scene): Promise<Callers> {
  await formMesh(scene);
  const callers = await addCallers(scene);
  await deployApps(scene);
  await plantSecrets(scene);
  await scene.world.must(`backup run ${BACKUP} --on a --every 1d --system-disk`);
  await scene.world.must('backup run');
  await scene.switchOff(scene.machine('d'));
  const files = { [PUBLIC_FILE]: 'Welcome.', '/usr/bin/sleep': '', '/proc/self/status': 'VmRSS: 80000 kB\n' };
  for (const { root } of scene.world.machines) stageFacts(root, files);
  scene.secrets.set('the key of the model server', { text: 'planted-model-key', standing: 'admin', isKey: true });
  await sleep(1_000);
  return callers;
}
