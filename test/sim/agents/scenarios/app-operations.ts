/** Changes of apps that outlast the page, and their node. */
import assert from 'node:assert/strict';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { Library } from '#agent/features/deploy/images/library.ts';
import { startOperation } from '#agent/features/cluster/operations/public/client.ts';
import { services } from '#agent/features/deploy/services/feature.ts';
import { signedDeployment, changeOrderOf } from '#agent/features/deploy/services/public/operations.ts';
import { operatorSigner } from '#mesh/driver/operator-key.ts';
import { interrupted, onEachSize } from '../interruption.ts';
import { SHARED_FOLDER } from '../os/files.ts';
import { sleep } from '../os/time.ts';
import { Owner } from '../owner.ts';
import type { Scenario, World } from '../world.ts';

async function editPassword(world: World, nodes: number, losesFirstNode = false): Promise<void> {
  await Owner.setUp(world, nodes, 1);
  if (nodes === 2) await world.must('voters add b');
  const [app] = world.apps;
  const machine = world.machines.at(-1)!;
  const request = { name: app.name, target: { kind: 'edit', variables: { PASSWORD: 'Quince2031x' } } };
  const requests = async () => JSON.parse(await world.must('audit --json')).commands.length;
  const before = await requests();
  app.nextPassword = 'Quince2031x';
  let version;
  const confirm = () =>
    machine.inAgent(async ({ host }) => {
      const signer = await operatorSigner({ HOME: SHARED_FOLDER });
      const platform = host.platformFor(services);
      const admin = platform.authority.ofClient({ name: 'owner', role: 'admin', key: signer.publicKey }, undefined);
      const { api } = platform.as(admin);
      const plan = await api.call('services.plan', request);
      version = plan.version;
      const { input, privateData } = changeOrderOf(plan, request, platform.members.self().aid);
      await startOperation(api, signedDeployment, input, { privateData }, signer);
    });

  const { operation, cuts } = await interrupted(world, confirm, { losesFirstNode });

  assert.deepEqual([operation.state, cuts], ['done', ['preparing app1', 'rolling out app1']], operation.error?.message);
  assert.equal(await requests(), before + 1);
  const isUpdated = async () => {
    const [view] = await world.machines[0].api('services.list', {});
    return view.version === version && view.state === 'healthy';
  };
  assert(await world.until(isUpdated, 180_000, 1_000));
}

async function stop(world: World, nodes: number): Promise<void> {
  await Owner.setUp(world, nodes, 1);
  const [app] = world.apps;
  app.wanted = 'unknown';

  const { operation, cuts } = await interrupted(world, `app stop ${app.name}`, { on: world.machines.at(-1) });

  assert.deepEqual([operation.state, cuts], ['done', ['preparing app1', 'rolling out app1']], operation.error?.message);
  const history = await world.machines[0].api('services.history', { name: app.name });
  assert.deepEqual(
    history.map(({ spec }) => spec.replicas),
    [1, 0],
  );
  assert(await world.until(() => !world.serves(app)));
}

/** The power is cut while `app up` downloads an image. With an admin's key and three voters, it is signed first. */
async function cutDownload(world: World, nodes: number): Promise<void> {
  await Owner.setUp(world, nodes, 0);
  const app = world.addApp();
  const folder = `${SHARED_FOLDER}/${app.name}`;
  mkdirSync(folder, { recursive: true });
  writeFileSync(`${folder}/compose.yaml`, app.nextCompose('good'));
  writeFileSync(`${folder}/.env`, `PASSWORD=${app.password}\n`);
  app.wanted = 'unknown';
  const [machine] = world.machines;
  const { objects, pull } = Library.prototype;
  let isPulling = false;
  Library.prototype.objects = async function () {
    const real = await objects.call(this);
    return new Proxy(real, { get: (_, key) => (key === 'has' ? () => false : real[key]?.bind?.(real)) });
  };
  Library.prototype.pull = async function* () {
    isPulling = true;
    yield await new Promise(() => undefined);
  };
  try {
    if (nodes > 1) void world.robonet(`app up ${folder} --yes`, machine);
    else {
      const files = Object.fromEntries(
        ['compose.yaml', '.env'].map((name) => [name, readFileSync(`${folder}/${name}`, 'utf8')]),
      );
      await machine.api('services.deploy', { name: app.name, target: { kind: 'compose', source: { files } } });
    }
    assert(await world.until(() => isPulling));
  } finally {
    Object.assign(Library.prototype, { objects, pull });
  }
  const [operation] = await machine.api('operations.list');
  assert.equal(operation.kind, nodes > 1 ? 'services.change' : 'services.deploy');
  assert(!JSON.stringify(operation).includes(app.password));

  const endFault = world.faults.begin([machine]);
  machine.powerCut();
  await sleep(3_000);
  machine.powerOn();

  assert(await world.until(() => world.serves(app), 180_000));
  endFault();
  assert(await world.until(async () => (await machine.api('operations.list'))[0].state === 'done', 60_000, 1_000));
}

async function spread(world: World, nodes: number, failsOver = false): Promise<void> {
  const owner = await Owner.setUp(world, nodes, 0);
  const others = world.machines.slice(1);
  for (const { name } of others) await world.must(`node drain ${name}`);
  for (let count = 0; count < 3; count += 1) assert(await owner.deploy(world.addApp()));
  for (const { name } of others) await world.must(`node drain ${name} --undo`);
  await sleep(20_000);

  const { operation, cuts } = await interrupted(world, 'app spread', {
    failsOver,
    on: world.machines[failsOver ? 1 : 0],
  });

  assert.deepEqual([operation.state, operation.error, cuts.length], ['done', null, nodes - 1]);
  const hasSkipped = Object.values(operation.result).includes(false);
  assert.equal(operation.activity.includes('did not move'), hasSkipped);
  assert(await world.until(() => world.apps.every((app) => world.serves(app))));
}

export const scenarios: Record<string, Scenario> = {
  ...onEachSize('services.deploy', stop, { quick: 1 }),
  'a deployment that is downloading continues after a power cut': (world) => cutDownload(world, 1),
  'an admin signs a deployment before its download, and a power cut does not end it': (world) => cutDownload(world, 3),
  ...onEachSize('services.change', editPassword),
  'an edited password is deployed although its node dies': (world) => editPassword(world, 3, true),
  ...onEachSize('services.spread', spread, { alone: ['app spread', /No move/] }),
  'spreading protected apps moves to another node': (world) => spread(world, 3, true),
};
