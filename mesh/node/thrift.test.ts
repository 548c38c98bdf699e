/** What a node spares its disk, and that nothing is lost by it. */
import { expect, test } from 'vitest';
import { World, type WorldNode } from '#test/kit/small-world.ts';
import { meshOfNodes, refusalTo, valueOf } from '#test/kit/worlds.ts';
import { KeyRegistry } from '#test/sim/crypto/sim-crypto.ts';
import type { DocumentName } from './state/step.ts';
import type { Invitation } from './state/views.ts';

const crypto = new KeyRegistry().port();
const invite = { kind: 'invite', options: { role: 'member', uses: 1, expiresInMs: 3_600_000, label: null } } as const;
const hasKey = (node: WorldNode, { tokenId }: Invitation): boolean =>
  String.fromCharCode(...(node.disk.documents.get('token-secrets') ?? [])).includes(tokenId);
const join = (world: World, node: WorldNode, { token }: Invitation): number =>
  world.command(node, { kind: 'join', options: { mode: 'token', token, peers: [] } });

function writesOf(node: WorldNode, name: DocumentName): { count: number } {
  const writes = { count: 0 };
  node.onPersist = (records) => {
    writes.count += records.filter((record) => record.kind === 'document' && record.name === name).length;
  };
  return writes;
}

test('C-79: commands that come together cost each voter one write of the keys; each has its own answer', () => {
  const world = new World(crypto);
  const nodes = meshOfNodes(world, 3, 3);
  const leader = nodes[0]!;
  const writes = nodes.map((node) => writesOf(node, 'token-secrets'));
  const good = Array.from({ length: 20 }, (_, at) => ({ id: 9_001 + at, command: invite }));
  world.input(leader, {
    kind: 'commands',
    commands: [{ id: 9_000, command: { kind: 'revoke-invitation', tokenId: 'none' } }, ...good],
  });
  expect(writes.map(({ count }) => count)).toEqual([1, 0, 0]);
  expect(refusalTo(world, leader, 9_000)).toContain('RN-MESH-033');
  const made = good.map(({ id }) => valueOf(leader, id, world) as Invitation);
  expect(writes.map(({ count }) => count)).toEqual([1, 1, 1]);
  for (const node of nodes) expect(made.filter((invitation) => hasKey(node, invitation))).toHaveLength(20);
});

test.each([false, true])(
  'C-80: a revoked key opens nothing while it is on the disk, and goes within a minute (power cut: %s)',
  (isCut) => {
    const world = new World(crypto);
    const founder = meshOfNodes(world, 1, 1)[0]!;
    const made = valueOf(founder, world.command(founder, invite), world) as Invitation;
    valueOf(founder, world.command(founder, { kind: 'revoke-invitation', tokenId: made.tokenId }), world);
    if (isCut) {
      world.kill(founder);
      world.start(founder);
    }
    const until = world.now + 60_001;
    const late = world.add('late');
    expect(refusalTo(world, late, join(world, late, made))).toContain('RN-MESH-008');
    expect(hasKey(founder, made)).toBe(true);
    world.run(until - world.now);
    expect(hasKey(founder, made)).toBe(false);
  },
);
