/** The store on whole simulated nodes: links, log, snapshots and background disk writes. */
import { describe, expect, test } from 'vitest';
import { hex, textOf, utf8 } from '#core/bytes/bytes.ts';
import { createRng } from '#core/random/random.ts';
import { encodeMutation } from '#mesh/store/codec.ts';
import { encodeStore } from '#mesh/store/snapshot.ts';
import { type Check, type Committed, type Mutation, STORE_ERRORS } from '#mesh/store/types.ts';
import { World, type WorldNode } from '#test/kit/small-world.ts';
import { meshOfNodes, refusalTo, valueOf } from '#test/kit/worlds.ts';
import { type Call, judge } from '#test/sim/consensus/linearizable.ts';
import type { Operation } from '#test/sim/consensus/settings.ts';
import { KeyRegistry } from '#test/sim/crypto/sim-crypto.ts';

const SEEDS = Number(process.env['STORE_SEEDS'] ?? 3);

function start(count: number, voters: number, seed = 'store') {
  const world = new World(new KeyRegistry().port(), seed);
  const nodes = meshOfNodes(world, count, voters, {
    syncMs: 15,
    snapshots: { captureEntries: 40, keptEntriesMax: 10 },
  });
  const submit = (node: WorldNode, mutation: Mutation) =>
    world.command(node, {
      kind: 'store',
      request: { kind: 'write', mutation: encodeMutation(mutation) as Uint8Array },
    });
  return {
    world,
    nodes,
    submit,
    put: (node: WorldNode, key: string, value: string, checks: Check[] = [], lease = 0) =>
      submit(node, { kind: 'transaction', checks, writes: [{ kind: 'put', key, value: utf8(value), lease }] }),
    read: (node: WorldNode, renew = 0) => world.command(node, { kind: 'store', request: { kind: 'read', renew } }),
    leader: () => nodes.find((node) => node.swarm?.leads === true),
  };
}

const stateOf = (node: WorldNode) => node.swarm!.store!;
const numberAt = (node: WorldNode, key: string) => Number(textOf(stateOf(node).get(key)?.value ?? utf8('0')));

/** Clients on every node read, write and compare-and-swap through power cuts and partitions. Every written value is unique. */
function runHistory(seed: number, voters: number, reads: 'linearizable' | 'local') {
  const { world, nodes, put, read, leader } = start(5, voters, `store-${seed}`);
  const rng = createRng(`faults-${seed}`);
  const pick = <Item>(items: readonly Item[]) => items[Math.floor(rng.next() * items.length)]!;
  const calls: Call[] = [];
  const open = new Set<{ node: WorldNode; run: unknown; id: number; operation: Operation; from: number }>();
  let clock = 0;

  function begin(node: WorldNode, key: string, kind: Operation['kind']) {
    clock += 1;
    const value = clock;
    const operation = { kind, key, value, from: numberAt(node, key) };
    if (kind === 'get' && reads === 'local') {
      clock += 1;
      calls.push({ operation, from: value, to: clock, result: operation.from });
      return;
    }
    const checks: Check[] =
      kind === 'swap' ? [{ kind: 'revision', key, equals: stateOf(node).get(key)?.revision ?? 0 }] : [];
    open.add({
      node,
      run: node.swarm,
      operation,
      from: value,
      id: kind === 'get' ? read(node) : put(node, key, String(value), checks),
    });
  }

  function collect() {
    for (const call of open) {
      const { node, operation, from } = call;
      const reply = node.replies.get(call.id);
      if (reply === undefined && node.swarm === call.run) continue;
      open.delete(call);
      if (reply?.kind === 'done') {
        clock += 1;
        calls.push({
          operation,
          from,
          to: clock,
          result: operation.kind === 'get' ? numberAt(node, operation.key) : (reply.value as Committed).succeeded,
        });
      }
      // Any other refusal promises that nothing changed, so the history leaves it out.
      else if (reply === undefined || reply.refusal.code === STORE_ERRORS.unknownOutcome)
        calls.push({ operation, from, to: Number.POSITIVE_INFINITY, result: null });
    }
  }

  function load(ms: number, chance: number, keys: readonly string[]) {
    for (let at = 0; at < ms; at += 5) {
      const node = pick(nodes);
      if (rng.next() < chance && node.swarm !== null && [...open].filter((call) => call.node === node).length < 2)
        begin(node, pick(keys), pick(['get', 'set', 'swap'] as const));
      collect();
      world.run(5);
      collect();
    }
  }

  const keys = ['a', 'b', 'c', 'd', 'e', 'f'];
  for (let round = 0; round < 6; round += 1) {
    world.latencyMs = pick([1, 4, 20]);
    load(300, 0.8, keys);
    const victims = pick([[leader() ?? pick(nodes)], [leader() ?? pick(nodes), pick(nodes)], [pick(nodes)], nodes]);
    for (const node of victims) {
      if (round % 2 === 0) world.side.add(node.address.host);
      else world.kill(node);
    }
    load(pick([200, 3_000, 8_000]), 0.05, keys);
    world.side.clear();
    for (const node of nodes) if (node.swarm === null) world.start(node);
    load(6_000, 0.03, keys);
  }
  world.run(30_000);
  for (const key of keys) begin(pick(nodes), key, 'get');
  load(1_000, 0, keys);
  return { calls, unanswered: open.size, nodes };
}

describe('linearizability', () => {
  test.each(Array.from({ length: SEEDS }, (_, seed) => [seed, [3, 1, 5][seed % 3]!]))(
    'seed %i with %i voters',
    (seed, voters) => {
      const { calls, unanswered, nodes } = runHistory(seed, voters, 'linearizable');
      expect(judge(calls)).toEqual({ misfit: undefined, undecided: 0 });
      expect(calls.filter(({ result }) => result !== null).length).toBeGreaterThan(100);
      expect(unanswered).toBe(0);
      expect(new Set(nodes.map((node) => hex(encodeStore(stateOf(node))))).size).toBe(1);
      expect(nodes.flatMap(({ codes }) => codes.filter((code) => /DIVERGED|DAMAGED|DEGRADED|FORK/.test(code)))).toEqual(
        [],
      );
    },
  );

  test('the check rejects local reads', () => {
    expect(judge(runHistory(0, 3, 'local').calls).misfit).toBeDefined();
  });
});

test('a renewed lease survives a leader change without log entries, and expires when renewals stop', () => {
  const { world, nodes, submit, put, read, leader } = start(4, 3);
  const holder = nodes[3]!;
  const lease = (valueOf(holder, submit(holder, { kind: 'grant', ttlMs: 5_000 }), world) as Committed).revision;
  valueOf(holder, put(holder, 'lock', '1', [], lease), world);
  world.kill(leader()!);
  for (let round = 0; round < 5; round += 1) {
    expect(valueOf(holder, read(holder, lease), world)).toMatchObject({ succeeded: true });
    world.run(4_000);
  }
  expect([numberAt(holder, 'lock'), stateOf(holder).lastBatch(holder.text)?.sequence]).toEqual([1, 2]);
  expect(valueOf(leader()!, read(leader()!, lease), world)).toMatchObject({ succeeded: false });
  world.run(1_200);
  expect(stateOf(holder).get('lock')).toBeUndefined();
  expect(valueOf(holder, read(holder, lease), world)).toMatchObject({ succeeded: false });
});

test('without a quorum, writes and reads are refused and the local copy is complete after a restart', () => {
  const { world, nodes, put, read } = start(3, 3);
  const node = nodes[1]!;
  valueOf(node, put(node, 'a', '1'), world);
  world.run(5_000);
  for (const each of nodes) world.kill(each);
  world.start(node);
  for (const id of [put(node, 'a', '2'), read(node)])
    expect(refusalTo(world, node, id)).toMatch(/^RN-STORE-005 .*1 of 3, need 2/);
  expect(numberAt(node, 'a')).toBe(1);
});

test('a mesh of older agents refuses the store', () => {
  const world = new World(new KeyRegistry().port());
  const [node] = meshOfNodes(world, 1, 1, { supportedVersion: 1 });
  expect(refusalTo(world, node!, world.command(node!, { kind: 'store', request: { kind: 'read', renew: 0 } }))).toMatch(
    /^RN-MESH-110/,
  );
});
