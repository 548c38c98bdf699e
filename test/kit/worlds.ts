/** Meshes in the small world of the swarm's tests: so many members, so many voters, and what became of a command. */
import type { AdmissionMode, Invitation } from '#mesh/node/state/views.ts';
import type { World, WorldNode, WorldNodeOptions } from '#test/kit/small-world.ts';

/** What may be different in a mesh of a test. */
export interface MeshOfNodesOptions extends WorldNodeOptions {
  readonly admission?: AdmissionMode;
  readonly timing?: 'lan';
  /** False leaves the others invited. */
  readonly verified?: boolean;
  /** How long the second and further votes may take. */
  readonly grownWithinMs?: number;
}

/** A mesh of so many machines, the first of them its founder; the first `voters` of them vote. */
export function meshOfNodes(
  world: World,
  count: number,
  voters: number,
  options: MeshOfNodesOptions = {},
): readonly WorldNode[] {
  const {
    admission = 'token',
    grownWithinMs = 60_000,
    verified = options.supportedVersion !== 1,
    timing,
    ...node
  } = options;
  const [founder, ...others] = Array.from({ length: count }, (_, index) => world.add(`node-${index + 1}`, node));
  if (founder === undefined) throw new Error('a mesh has a founder');
  world.command(founder, { kind: 'found', options: { name: 'attic', admission, trustProfile: 'home', timing } });
  const invited = world.command(founder, {
    kind: 'invite',
    options: { role: 'member', uses: count, expiresInMs: 3_600_000, label: null },
  });
  const { token } = valueOf(founder, invited) as Invitation;
  for (const node of others) {
    world.command(node, { kind: 'join', options: { mode: 'token', token, peers: [] } });
    world.hint(node, founder, founder.swarm?.status().mesh?.tag ?? null);
  }
  const nodes = [founder, ...others];
  world.runUntil(
    () =>
      nodes.every((node) => node.swarm?.status().nodes.filter(({ liveness }) => liveness === 'up').length === count),
    30_000,
  );
  if (verified) {
    for (const { name } of others) valueOf(founder, world.command(founder, { kind: 'verify', who: name }), world);
    world.run(100);
  }
  for (const node of others.slice(0, voters - 1))
    valueOf(founder, world.command(founder, { kind: 'add-voter', who: node.name, witness: false }), world);
  world.runUntil(() => nodes.every((node) => node.swarm?.status().mesh?.voters === voters), grownWithinMs);
  return nodes;
}

/** The answer to a command, waited for where it takes a quorum. */
export function valueOf(node: WorldNode, id: number, world?: World): unknown {
  world?.runUntil(() => node.replies.has(id), 15_000);
  const reply = node.replies.get(id);
  if (reply?.kind !== 'done') throw new Error(`${node.name}: ${JSON.stringify(reply)}`);
  return reply.value;
}

/** Code and text of a refusal. */
export function refusalTo(world: World, node: WorldNode, id: number): string {
  world.runUntil(() => node.replies.has(id), 15_000);
  const reply = node.replies.get(id);
  return reply?.kind === 'refused'
    ? `${reply.refusal.code} ${reply.refusal.text}`
    : `no refusal but ${JSON.stringify(reply)}`;
}
