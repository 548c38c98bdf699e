/**
 * A leader that lies, in a mesh of whole nodes: everybody runs the same programs but `node-1`, which leads and leaves out what
 * it does not like. What else it could write is in mesh/ledger/ledger.test.ts, which changes nothing anywhere.
 */
import { expect, test } from 'vitest';
import type * as worlds from '#test/kit/worlds.ts';
import type { World as SomeWorld, WorldNode } from '#test/kit/small-world.ts';
import type { KeyRegistry as Keys } from '../crypto/sim-crypto.ts';
import { loadBroken, type SourceChange } from '../broken-source.ts';

const ENTRY = `export { KeyRegistry } from '../crypto/sim-crypto.ts'; export { World } from '../../kit/small-world.ts'; export { meshOfNodes, valueOf } from '../../kit/worlds.ts';`;
const LIAR = `this.#node.facts.name === 'node-1'`;

async function meshWith(changes: readonly SourceChange[]) {
  const { KeyRegistry, World, meshOfNodes, valueOf } = (await loadBroken(
    ENTRY,
    import.meta.dirname,
    changes,
  )) as typeof worlds & {
    readonly World: typeof SomeWorld;
    readonly KeyRegistry: typeof Keys;
  };
  const world = new World(new KeyRegistry().port());
  const nodes = meshOfNodes(world, 3, 3);
  const phase = (node: WorldNode, request: string): string | undefined => node.swarm?.request(request)?.phase;
  return { world, nodes, phase, valueOf };
}

const drill = { kind: 'drill', targets: ['node-3'], reason: '' } as const;

test('a leader that keeps approvals out of the log is not followed any more; the next one brings them', async () => {
  const { world, nodes, phase, valueOf } = await meshWith([
    {
      file: 'mesh/node/approvals/approver.ts',
      from: 'if (this.#proposed.has(number) ||',
      to: `if (this.#proposed.has(number) || (${LIAR} && state.order.operation === 'drill') ||`,
    },
  ]);
  const [one, two, three] = nodes;
  const { request } = valueOf(two!, world.command(two!, drill), world) as { readonly request: string };
  world.run(60_000);
  expect(phase(two!, request)).toBe('open');
  world.runUntil(() => phase(three!, request) === 'done', 150_000);
  expect(two!.codes).toContain('LEADER_DISTRUSTED');
  world.runUntil(() => phase(one!, request) === 'done', 30_000);
  expect(one!.swarm!.status().mesh!.leader).not.toBe('node-1');
});

test('the voters replace a leader that keeps approval requests out of the log', async () => {
  const from = '  #enter(entry: RequestEntry, mesh: MeshState, done: (failed: Refusal | undefined) => void): void {\n';
  const { world, nodes, phase } = await meshWith([
    {
      file: 'mesh/node/approvals/approval-requests.ts',
      from,
      to: `${from}    if (${LIAR} && entry.order.operation === 'drill') return;\n`,
    },
  ]);
  const [, two, three] = nodes;
  const id = world.command(two!, drill);
  world.run(20_000);
  expect(two!.replies.get(id)).toMatchObject({ kind: 'refused' });
  world.runUntil(() => two!.swarm!.log().length > 0 && two!.codes.includes('LEADER_DISTRUSTED'), 150_000);
  world.runUntil(() => three!.codes.includes('COMMAND_TURN'), 60_000);
  expect(nodes.map((node) => node.swarm!.status().approvals.filter((view) => phase(node, view.id) === 'open'))).toEqual(
    [[], [], []],
  );
});
