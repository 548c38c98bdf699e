/** Changes of apps that outlast the page, and their node. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { startOperation } from '#agent/features/cluster/operations/public/client.ts';
import { services } from '#agent/features/deploy/services/feature.ts';
import { changeOfApp } from '#agent/features/deploy/services/public/operations.ts';
import { operatorSigner } from '#mesh/driver/operator-key.ts';
import { interrupted } from '../interruption.ts';
import { SHARED_FOLDER } from '../os/files.ts';
import { sleep } from '../os/time.ts';
import { Owner } from '../owner.ts';
import type { Scenario, World } from '../world.ts';

async function editPassword(world: World, nodes: number): Promise<void> {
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
      const { revision, spec, ...plan } = await api.call('services.plan', request);
      version = plan.version;
      const input = { name: app.name, revision, version, replicas: 1, secrets: Object.values(spec.secrets) };
      await startOperation(api, changeOfApp, input, { privateData: request }, signer);
      assert.doesNotMatch(readFileSync('/var/lib/robonet/features/operations/own.json', 'utf8'), /Quince/);
    });

  const { operation, cuts } = await interrupted(world, confirm);

  assert.deepEqual([operation.state, cuts], ['done', ['preparing app1']]);
  assert.equal(await requests(), before + 1);
  const isUpdated = async () => {
    const [view] = await world.machines[0].api('services.list', {});
    return view.version === version && view.state === 'healthy';
  };
  assert(await world.until(isUpdated, 180_000, 1_000));
}

async function spread(world: World, failsOver: boolean): Promise<void> {
  const owner = await Owner.setUp(world, 3, 0);
  for (const name of ['b', 'c']) await world.must(`node drain ${name}`);
  for (let count = 0; count < 3; count += 1) assert(await owner.deploy(world.addApp()));
  for (const name of ['b', 'c']) await world.must(`node drain ${name} --undo`);
  await sleep(20_000);

  const { operation, cuts } = await interrupted(world, 'app spread', {
    failsOver,
    on: world.machines[failsOver ? 1 : 0],
  });

  assert.deepEqual([operation.state, operation.error, cuts.length], ['done', null, 2]);
  const hasSkipped = Object.values(operation.result).includes(false);
  assert.equal(operation.activity.includes('did not move'), hasSkipped);
  assert(await world.until(() => world.apps.every((app) => world.serves(app))));
}

export const scenarios: Record<string, Scenario> = {
  'an edited password needs one signature on one node (long)': (world) => editPassword(world, 1),
  'an edited password needs one signature on two nodes (long)': (world) => editPassword(world, 2),
  'an edited password needs one signature on three nodes': (world) => editPassword(world, 3),
  'spreading protected apps outlasts power cuts (long)': (world) => spread(world, false),
  'spreading protected apps moves to another node': (world) => spread(world, true),
};
