import { expect, test } from 'vitest';
import { encodeRmp } from '#core/msgpack/encode.ts';
import { HOUR } from '#core/time/time.ts';
import { Outlaw } from '#test/kit/outlaw.ts';
import { World, type WorldNode } from '#test/kit/small-world.ts';
import { meshOfNodes, refusalTo, valueOf } from '#test/kit/worlds.ts';
import { KeyRegistry } from '#test/sim/crypto/sim-crypto.ts';
import { MESH_VERSION } from '#mesh/wire/mesh-version.ts';
import { decodeConditions } from './links/facts-codec.ts';

const crypto = new KeyRegistry().port();
const invite = { kind: 'invite', options: { role: 'member', uses: 1, expiresInMs: HOUR, label: null } } as const;
const finalize = { kind: 'finalize-upgrade', dryRun: false } as const;
const meshOf = (node: WorldNode) => node.swarm!.status().mesh!;

function install(world: World, node: WorldNode, supportedVersion: number): void {
  world.kill(node);
  node.options = { ...node.options, supportedVersion };
  world.start(node);
  world.run(20_000);
}

test('a new mesh has the current version, and tells an older agent to upgrade without using up its invitation', () => {
  const world = new World(crypto);
  const [founder] = meshOfNodes(world, 1, 1);
  expect(meshOf(founder).version).toBe(MESH_VERSION);
  const { token } = valueOf(founder, world.command(founder, invite), world);
  const join = { kind: 'join', options: { mode: 'token', token, peers: [founder.address.host] } } as const;
  const old = world.add('old', { supportedVersion: 1 });
  expect(refusalTo(world, old, world.command(old, join))).toMatch(/^RN-MESH-015 .*upgrade the older agent/);
  install(world, old, MESH_VERSION);
  valueOf(old, world.command(old, join), world);
  expect(meshOf(old).version).toBe(MESH_VERSION);
});

test('the first raise needs every member online and upgraded, and survives snapshots and restarts', () => {
  const world = new World(crypto);
  const nodes = meshOfNodes(world, 4, 3, { supportedVersion: 1 });
  const [first, , , member] = nodes;
  for (const voter of nodes.slice(0, 3)) install(world, voter, 2);
  expect(refusalTo(world, first, world.command(first, finalize))).toMatch(/^RN-MESH-112 .*node-4 runs an older agent$/);
  install(world, member, 2);
  world.kill(member);
  world.run(1_000);
  expect(refusalTo(world, first, world.command(first, finalize))).toMatch(/node-4 is offline$/);
  install(world, member, 2);
  valueOf(first, world.command(first, { ...finalize, dryRun: true }), world);
  const follower = nodes.find((node) => node.name !== meshOf(first).leader)!;
  expect(valueOf(follower, world.command(follower, finalize), world)).toEqual({ from: 1, to: 2 });
  for (let count = 0; count < 10; count += 1) valueOf(first, world.command(first, invite), world);
  install(world, member, 2);
  expect(nodes.map((node) => meshOf(node).version)).toEqual([2, 2, 2, 2]);
  expect(first.codes).toContain('MESH_UPGRADED');
  expect(nodes.flatMap(({ codes }) => codes)).not.toContain('LEDGER_DIVERGED');
});

test('the version rises by itself after the rollback window', () => {
  const world = new World(crypto);
  const [node] = meshOfNodes(world, 1, 1, { supportedVersion: 1 });
  install(world, node, 2);
  world.run(23 * HOUR);
  expect(meshOf(node).version).toBe(1);
  world.run(2 * HOUR);
  expect(meshOf(node).version).toBe(2);
});

test('a member that is too old stops applying, says so, and can still call its peers', () => {
  const world = new World(crypto);
  const [leader, member] = meshOfNodes(world, 2, 1);
  install(world, leader, MESH_VERSION + 1);
  world.command(leader, finalize);
  world.run(5_000);
  expect(member.codes).toContain('UPGRADE_REQUIRED');
  install(world, member, MESH_VERSION);
  expect(meshOf(member).upgradeRequired).toContain(`the mesh is at version ${MESH_VERSION + 1}`);
  expect(valueOf(member, world.request(member, leader.name, 'echo?', Uint8Array.of(7)), world)).toEqual(
    Uint8Array.of(7),
  );
});

test('unknown Raft messages from a newer agent cost neither trust nor the link', () => {
  const world = new World(crypto);
  const [old, newer] = meshOfNodes(world, 2, 1, { supportedVersion: 1 });
  world.kill(newer);
  world.run(100);
  const peer = new Outlaw(world, old, {
    identity: newer.identity,
    meshTag: Buffer.from(meshOf(old).tag, 'hex'),
    incarnation: 2,
  }).run();
  for (let count = 0; count < 5; count += 1) peer.send({ kind: 'raft', body: encodeRmp([99, count]) }).run();
  const { link, trust } = old.swarm!.status().nodes[1];
  expect([link, trust.breaks.PV]).toEqual(['open', undefined]);
});

test('an unknown condition does not hide the known ones', () => {
  const hot = { kind: 'hot', severity: 'warning', text: '81 °C', since: 1, sensor: 'soc' };
  expect(decodeConditions(encodeRmp([{ ...hot, kind: 'fan-stalled' }, hot]))).toMatchObject([{ kind: 'hot' }]);
});
