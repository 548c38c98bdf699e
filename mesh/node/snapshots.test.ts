import { describe, expect, test } from 'vitest';
import { verifyGenesis } from '#mesh/admission/genesis.ts';
import { VoterLog } from '#mesh/admission/voter-log.ts';
import { openEntry } from '#mesh/consensus/entry-codec.ts';
import { lineageOf, OTHER_HISTORY } from '#mesh/consensus/node/lineage.ts';
import { snapshotIn } from '#mesh/consensus/node/stored-log.ts';
import { auditLog } from '#mesh/ledger/audit.ts';
import { foundedBy } from '#mesh/ledger/ledger-state.ts';
import { meshOfNodes, valueOf } from '#test/kit/worlds.ts';
import { World, type WorldNode } from '#test/kit/small-world.ts';
import { KeyRegistry } from '#test/sim/crypto/sim-crypto.ts';
import type { Invitation } from './state/views.ts';

const crypto = new KeyRegistry().port();
const PACE = { captureEntries: 10, keptEntriesMax: 2 };

const invite = { kind: 'invite', options: { role: 'member', uses: 9, expiresInMs: 3_600_000, label: null } } as const;
const meshView = (node: WorldNode) => node.swarm!.status().mesh!;
const openInvitations = (world: World, node: WorldNode): number =>
  (valueOf(node, world.command(node, { kind: 'invitations' }), world) as readonly Invitation[]).filter(
    ({ standing }) => standing === 'open',
  ).length;

/** So many decisions, at one node; the last invitation. */
function decide(world: World, node: WorldNode, count: number): Invitation {
  let last: unknown;
  for (let at = 0; at < count; at += 1) last = valueOf(node, world.command(node, invite), world);
  world.run(2_000);
  return last as Invitation;
}

function join(world: World, host: WorldNode, name: string, token: string): WorldNode {
  const node = world.add(name, { snapshots: PACE });
  world.command(node, { kind: 'join', options: { mode: 'token', token, peers: [] } });
  world.hint(node, host, meshView(host).tag);
  return node;
}

describe('C-49: snapshots on nodes', () => {
  test.each([1, 3])('with %i voters every node takes them, starts from its own, and decides on', (voters) => {
    const world = new World(crypto);
    const nodes = meshOfNodes(world, 4, voters, { snapshots: PACE });
    decide(world, nodes[1]!, 40);
    const { commitIndex } = meshView(nodes[0]!);
    const open = openInvitations(world, nodes[0]!);
    for (const node of nodes) {
      expect(meshView(node).commitIndex).toBe(commitIndex);
      // Snapshot, what it kept, a few entries and hard states; never all of it.
      expect(node.disk.ledger.length, node.name).toBeLessThan(30);
      expect(
        node.events.filter(({ code }) => ['LEDGER_DIVERGED', 'VOTER_DAMAGED', 'STATE_DEGRADED'].includes(code)),
      ).toEqual([]);
    }
    for (const node of nodes) world.kill(node);
    for (const node of nodes) world.start(node);
    const isUp = (node: WorldNode): boolean => node.swarm!.status().nodes.every(({ liveness }) => liveness === 'up');
    world.runUntil(
      () =>
        nodes.every(
          (node) => isUp(node) && meshView(node).leader !== null && meshView(node).commitIndex >= commitIndex,
        ),
      60_000,
    );
    expect(nodes[3]!.events.filter(({ code }) => code === 'STATE_DEGRADED')).toEqual([]);
    expect(openInvitations(world, nodes[3]!)).toBe(open);
    decide(world, nodes[3]!, 1);
    for (const node of nodes) expect(openInvitations(world, node)).toBe(open + 1);
  });

  test.each([1, 3])('C-50: with %i voters a newcomer, and who was long away, go on from one', (voters) => {
    const world = new World(crypto);
    const nodes = meshOfNodes(world, 4, voters, { snapshots: PACE });
    const [one, two, third, observer] = nodes;
    const away = [observer!, ...(voters > 1 ? [third!] : [])];
    for (const node of away) world.kill(node);
    const { token } = decide(world, two!, 40);
    const late = join(world, two!, 'late', token);
    for (const node of away) world.start(node);
    const all = [...nodes, late];
    world.runUntil(
      () =>
        all.every(
          (node) =>
            node.swarm!.status().nodes.length === 5 && meshView(node).commitIndex === meshView(one!).commitIndex,
        ),
      60_000,
    );
    for (const node of [observer!, late]) expect(node.events.map(({ code }) => code)).toContain('LEDGER_RESTORED');
    for (const node of all) expect(openInvitations(world, node)).toBe(openInvitations(world, one!));
    valueOf(one!, world.command(one!, { kind: 'verify', who: 'late' }), world);
    decide(world, late, 1);
    for (const node of all) expect(openInvitations(world, node)).toBe(openInvitations(world, one!));
  });

  test('C-50: the founder, back on a card from when it voted alone, goes on from the snapshot of those who vote now', () => {
    const world = new World(crypto);
    const [one, two, three] = meshOfNodes(world, 3, 1, { snapshots: PACE });
    const card = structuredClone(one!.disk);
    for (const { name } of [two!, three!])
      valueOf(one!, world.command(one!, { kind: 'add-voter', who: name, witness: false }), world);
    world.runUntil(() => [two!, three!].every((node) => meshView(node).voters === 3), 60_000);
    world.kill(one!);
    world.run(20_000);
    decide(world, two!, 30);
    one!.disk = card;
    world.start(one!);
    world.run(60_000);
    expect(meshView(one!)).toMatchObject({ voters: 3, commitIndex: meshView(two!).commitIndex });
    expect(openInvitations(world, one!)).toBe(openInvitations(world, two!));
  });

  test('C-50: one that leaves out a change of voters that this node knows is of another history', () => {
    const world = new World(crypto);
    const [one] = meshOfNodes(world, 3, 3, { snapshots: PACE });
    decide(world, one!, 20);
    const content = snapshotIn(one!.disk.ledger)!;
    const own = content.kept.map(({ bytes, signature }) => openEntry(crypto, bytes, signature)!);
    const verdict = verifyGenesis(crypto, own[0]!.entry.body);
    if (verdict.kind === 'bad') throw new Error(verdict.why);
    const founded = foundedBy(verdict.mesh);
    const judged = (known: typeof own, shown: typeof content) =>
      lineageOf({ crypto, founded, keys: new VoterLog(crypto, verdict.mesh.founders), own: known }, shown);
    // As if nobody but the founder had ever got a vote.
    const cut = { ...content, config: founded, kept: content.kept.slice(0, 1) };
    expect(judged(own, content)).toHaveProperty('kept');
    expect(judged([], cut)).toHaveProperty('kept');
    expect(judged(own, cut)).toBe(OTHER_HISTORY);
  });

  test('what a node exports begins with its snapshot, and holds for whoever reads it without a node', () => {
    const world = new World(crypto);
    const [one, , three] = meshOfNodes(world, 3, 3, { snapshots: PACE });
    decide(world, one!, 30);
    const records = three!.swarm!.log();
    const verdict = auditLog(crypto, records);
    expect(verdict).toMatchObject({
      kind: 'holds',
      entries: meshView(three!).commitIndex,
      mesh: { genesis: { name: 'attic' } },
    });
    const [snapshot, ...rest] = records;
    expect(auditLog(crypto, [snapshot!.with(snapshot!.length - 70, snapshot!.at(-70)! ^ 1), ...rest])).toMatchObject({
      kind: 'broken',
    });
    expect(auditLog(crypto, rest)).toMatchObject({ kind: 'broken' });
  });
});
