import { describe, expect, test } from 'vitest';
import { utf8 } from '#core/bytes/bytes.ts';
import { KeyRegistry } from '#test/sim/crypto/sim-crypto.ts';
import { RAFT_LIMITS } from '#mesh/consensus/raft/limits.ts';
import type { CommandView } from '#mesh/ledger/command-view.ts';
import { meshOfNodes, refusalTo, valueOf } from '#test/kit/worlds.ts';
import type { Command } from './state/step.ts';
import type { Ordered } from './state/views.ts';
import { World, type WorldNode } from '#test/kit/small-world.ts';

const crypto = new KeyRegistry().port();
const drill = (...targets: readonly string[]): Command => ({
  kind: 'drill',
  targets,
  reason: 'to see whether it works',
});
const view = (node: WorldNode, request: string): CommandView => node.swarm!.request(request)!;
const turns = (node: WorldNode): readonly number[] =>
  node.events.flatMap(({ code, at }) => (code === 'COMMAND_TURN' ? [at] : []));

/** Ask for something that waits; its number. */
function ask(world: World, node: WorldNode, command: Command): string {
  const { request } = valueOf(node, world.command(node, command), world) as Ordered<unknown> & {
    readonly request: string;
  };
  world.run(300);
  return request;
}

function answer(world: World, node: WorldNode, request: string, approves = true): number {
  return world.command(node, {
    kind: 'answer',
    request: request.slice(0, 8),
    approves,
    reason: approves ? '' : 'not now',
  });
}

describe('TASK-08: a high-risk command in a mesh of several voters', () => {
  test('everybody sees who asks for what; with enough approvals it runs in rolling order, and the record stands on every node', () => {
    const world = new World(crypto);
    const nodes = meshOfNodes(world, 5, 3);
    const [one, two, three, , five] = nodes;
    for (const node of nodes) node.onCall = (verb) => (expect(verb).toBe('turn.drill'), new Uint8Array(0));
    const request = ask(world, five!, drill('node-4', 'node-2', 'node-5'));
    for (const node of nodes)
      expect(view(node, request)).toMatchObject({
        phase: 'open',
        by: { name: 'node-5' },
        targets: [{ name: 'node-4' }, { name: 'node-2' }, { name: 'node-5' }],
        reason: 'to see whether it works',
        needed: 2,
        voters: 3,
        members: 5,
      });
    expect(view(two!, request)).toMatchObject({
      given: 0,
      asksHere: ['it affects 3 of 5 members; more than 1 need manual approval'],
    });
    expect(two!.codes).toContain('APPROVAL_WANTED');
    valueOf(two!, answer(world, two!, request), world);
    world.runUntil(() => nodes.every((node) => view(node, request).phase === 'done'), 20_000);
    // The word of one person at another node than the asking one was enough for the others' own checks.
    expect(view(one!, request).decisions.map(({ person }) => person)).toContain(true);
    const order = [nodes[3]!, two!, five!].map((node) => turns(node));
    expect(order.map((at) => at.length)).toEqual([1, 1, 1]);
    expect(order.flat()).toEqual(order.flat().toSorted((a, b) => a - b));
    expect(turns(one!).concat(turns(three!))).toEqual([]);
    for (const node of nodes)
      expect(view(node, request).outcomes.map(({ name, result }) => `${name} ${result}`)).toEqual([
        'node-4 done',
        'node-2 done',
        'node-5 done',
      ]);
  });

  test('a node that has just returned can ask before its log has caught up', () => {
    const world = new World(crypto);
    const nodes = meshOfNodes(world, 4, 3);
    const [one, , , four] = nodes;
    for (const node of nodes) node.onCall = () => new Uint8Array(0);
    world.kill(four!);
    const missed = ask(world, one!, drill('node-2'));
    world.runUntil(() => view(one!, missed).phase === 'done', 20_000);
    world.start(four!);
    while (!four!.swarm!.status().nodes.some(({ self, liveness }) => !self && liveness === 'up')) world.run(1);
    expect(four!.swarm!.request(missed)).toBeUndefined();
    const request = ask(world, four!, drill('node-3'));
    world.runUntil(() => view(one!, request).phase === 'done', 20_000);
  });

  test('one veto and nothing runs anywhere; whoever asked can take it back', () => {
    const world = new World(crypto);
    const nodes = meshOfNodes(world, 3, 3);
    const [one, two, three] = nodes;
    const denied = ask(world, one!, drill('node-1', 'node-2', 'node-3'));
    valueOf(three!, answer(world, three!, denied, false), world);
    const withdrawn = ask(world, one!, drill('node-1', 'node-2', 'node-3'));
    valueOf(one!, answer(world, one!, withdrawn, false), world);
    world.runUntil(
      () => nodes.every((node) => [denied, withdrawn].every((request) => view(node, request).phase === 'vetoed')),
      10_000,
    );
    world.run(60_000);
    expect(nodes.flatMap(turns)).toEqual([]);
    expect(refusalTo(world, two!, answer(world, two!, denied))).toMatch(
      /^RN-MESH-074 request .* is no longer open: it was denied/,
    );
  });

  test('nothing runs where the quorum is lost, nor later when it is back', () => {
    const world = new World(crypto);
    const nodes = meshOfNodes(world, 3, 3);
    const [one, two, three] = nodes;
    const request = ask(world, one!, drill('node-1', 'node-2', 'node-3'));
    world.kill(two!);
    world.kill(three!);
    world.run(11 * 60_000);
    expect(view(one!, request).phase).toBe('expired');
    world.start(two!);
    world.start(three!);
    world.runUntil(
      () =>
        nodes.every(
          (node) => node.swarm!.status().mesh?.leader !== null && node.swarm!.request(request)?.phase === 'expired',
        ),
      60_000,
    );
    expect(refusalTo(world, two!, answer(world, two!, request))).toMatch(/it was not approved in time/);
    world.run(60_000);
    expect(nodes.flatMap(turns)).toEqual([]);
  });

  test('Q-23: another agent is installed one machine after the other, and only the new run says what came of it', () => {
    const world = new World(crypto);
    const nodes = meshOfNodes(world, 4, 3);
    const [one, two, three, four] = nodes;
    const asked: string[] = [];
    for (const node of nodes)
      node.onCall = (verb) => {
        asked.push(`${node.name} ${verb}`);
        // The agent ends over it, as it does to be replaced.
        if (verb === 'turn.agent-push') world.kill(node);
        return new Uint8Array(0);
      };
    const request = ask(world, one!, {
      kind: 'push-agent',
      targets: ['node-4', 'node-3'],
      release: { version: '1.2.3', build: 'abcd' },
    });
    expect(view(two!, request).what).toBe('install another agent: node-4, node-3 (release 1.2.3, build abcd)');
    valueOf(two!, answer(world, two!, request), world);
    for (const node of [four!, three!]) {
      world.runUntil(() => asked.at(-1) === `${node.name} turn.agent-push`, 60_000);
      world.run(5_000);
      world.start(node);
      world.runUntil(() => asked.at(-1) !== `${node.name} turn.agent-push`, 60_000);
    }
    world.runUntil(() => view(one!, request).phase === 'done', 60_000);
    expect(asked).toEqual([
      'node-4 turn.agent-push',
      'node-4 turn.agent-push.after',
      'node-3 turn.agent-push',
      'node-3 turn.agent-push.after',
    ]);
    expect(view(one!, request).outcomes).toMatchObject([
      { name: 'node-4', result: 'done' },
      { name: 'node-3', result: 'done' },
    ]);
  });

  test('Q-13: a machine that loses its power in its turn says so, does not begin again, and ends the round', () => {
    const world = new World(crypto);
    const nodes = meshOfNodes(world, 4, 3);
    const [one, two, three, four] = nodes;
    let begun = 0;
    four!.onCall = () => {
      begun += 1;
      world.kill(four!);
      return new Uint8Array(0);
    };
    const request = ask(world, one!, drill('node-4', 'node-3'));
    valueOf(two!, answer(world, two!, request), world);
    world.runUntil(() => begun === 1, 10_000);
    world.start(four!);
    world.runUntil(() => nodes.every((node) => node.swarm!.request(request)?.phase === 'stopped'), 60_000);
    expect(view(one!, request).outcomes).toMatchObject([
      { name: 'node-4', result: 'failed', why: 'the node stopped before it was done' },
    ]);
    world.run(60_000);
    expect([begun, turns(three!).length]).toEqual([1, 0]);
  });

  test('Q-23: what became of a command over which the machine starts again, the machine itself says afterwards, once', () => {
    const world = new World(crypto);
    const nodes = meshOfNodes(world, 4, 3);
    const [one, two, , four] = nodes;
    const called: string[] = [];
    four!.onCall = (verb) => {
      called.push(verb);
      if (verb === 'turn.reboot') world.kill(four!);
      return utf8('back with a new boot');
    };
    const request = ask(world, one!, {
      kind: 'act',
      operation: 'reboot',
      words: [],
      targets: ['node-4', 'node-2'],
      reason: '',
    });
    valueOf(two!, answer(world, two!, request), world);
    world.runUntil(() => called.length === 1, 10_000);
    world.run(60_000);
    // One at a time: the next waits until this one is back.
    expect([turns(two!), view(one!, request).phase]).toEqual([[], 'certified']);
    world.start(four!);
    world.runUntil(() => nodes.every((node) => node.swarm!.request(request)?.phase === 'done'), 60_000);
    expect(called).toEqual(['turn.reboot', 'turn.reboot.after']);
    expect(view(one!, request).outcomes[0]).toMatchObject({
      name: 'node-4',
      result: 'done',
      why: 'back with a new boot',
    });
  });

  test('who leads no longer takes nothing with it: another leader finishes what was approved', () => {
    const world = new World(crypto);
    const nodes = meshOfNodes(world, 4, 3);
    const [one, two, three, four] = nodes;
    const request = ask(world, four!, drill('node-2', 'node-3', 'node-4'));
    world.kill(one!);
    const rest = [two!, three!, four!];
    valueOf(two!, answer(world, two!, request), world);
    world.runUntil(() => rest.every((node) => view(node, request).phase === 'done'), 60_000);
    expect(rest.map((node) => turns(node).length)).toEqual([1, 1, 1]);
  });
});

test("a member's commands against a live node wait for a person", () => {
  const world = new World(crypto);
  const [one, , , four] = meshOfNodes(world, 5, 3);
  for (const command of [
    { kind: 'close', who: 'node-5', replacedBy: null },
    { kind: 'forget', who: 'node-5' },
    { kind: 'remove-voter', who: 'node-3' },
    { kind: 'act', operation: 'shutdown', words: [], targets: ['node-5'], reason: '' },
  ]) {
    const request = ask(world, four!, command);
    world.run(2_000);
    expect(view(one!, request), command.kind).toMatchObject({ phase: 'open', given: 0 });
    const denial = { kind: 'answer', request, approves: false, reason: '' };
    valueOf(one!, world.command(one!, denial), world);
    world.run(500);
  }
});

describe('removing members', () => {
  test('a lost board is forgotten from any node without ceremony; one that is there takes a person elsewhere', () => {
    const world = new World(crypto);
    const nodes = meshOfNodes(world, 5, 3);
    const [one, two, , four, five] = nodes;
    world.kill(five!);
    world.runUntil(() => one!.swarm!.status().nodes.find(({ name }) => name === 'node-5')?.liveness === 'down', 60_000);
    const lost = ask(world, four!, { kind: 'forget', who: 'node-5' });
    world.runUntil(() => two!.swarm!.status().nodes.length === 4, 5_000);
    expect(view(two!, lost)).toMatchObject({ phase: 'done', by: { name: 'node-4' }, needed: 2 });
    const present = ask(world, one!, { kind: 'forget', who: 'node-4' });
    expect(view(two!, present)).toMatchObject({
      phase: 'open',
      given: 1,
      asksHere: ['a command against an online member needs manual approval'],
    });
    valueOf(two!, answer(world, two!, present), world);
    world.runUntil(() => [one!, two!].every((node) => node.swarm!.status().nodes.length === 3), 5_000);
  });

  test('Q-4, ADR 0020: with one voter its operator decides at once, others ask it, also about machines', () => {
    const world = new World(crypto);
    const [one, two, three] = meshOfNodes(world, 3, 1);
    const mine = ask(world, one!, drill('node-2', 'node-1'));
    world.runUntil(() => view(three!, mine).phase === 'done', 10_000);
    const theirs = ask(world, two!, drill('node-3'));
    expect(view(one!, theirs)).toMatchObject({
      phase: 'open',
      needed: 1,
      asksHere: ['this command needs manual approval'],
    });
    world.run(30_000);
    expect(turns(three!)).toEqual([]);
    valueOf(one!, answer(world, one!, theirs), world);
    world.runUntil(() => view(three!, theirs).phase === 'done', 10_000);
    const request = ask(world, two!, { kind: 'forget', who: 'node-3' });
    expect(view(one!, request)).toMatchObject({
      phase: 'open',
      needed: 1,
      asksHere: [expect.stringContaining('a command against an online member needs manual approval')],
    });
    valueOf(one!, answer(world, one!, request), world);
    expect(one!.swarm!.status().nodes).toHaveLength(2);
    expect(valueOf(one!, world.command(one!, { kind: 'bar', who: three!.text, reason: 'stolen' }))).toMatchObject({
      value: { aid: three!.text },
    });
  });
});

test('a banned member learns of its ban as soon as the voters close its links', () => {
  const world = new World(crypto);
  const [one, two, , four] = meshOfNodes(world, 4, 3, { choosesVoters: false });
  const request = ask(world, one!, { kind: 'bar', who: four!.name, reason: 'stolen' });
  valueOf(two!, answer(world, two!, request), world);
  world.run(1_000);
  expect(four!.swarm!.status()).toMatchObject({ state: 'refused', stateReason: expect.stringContaining('banned') });
});

describe('MESH-09: the quorum of a class of commands', () => {
  test('is approved itself, seen by everybody, and what it cannot reach is refused with what is missing', () => {
    const world = new World(crypto);
    const nodes = meshOfNodes(world, 5, 5);
    const [one, two, , four, five] = nodes;
    const set = (quorum: number | null): Command => ({ kind: 'set-quorum', command: 'membership', quorum });
    for (const quorum of [2, 6])
      expect(refusalTo(world, one!, world.command(one!, set(quorum)))).toMatch(
        /RN-MESH-070 .* out of range: with 5 voters it can be 3 to 5/,
      );
    const request = ask(world, one!, set(5));
    world.run(5_000);
    expect(view(two!, request)).toMatchObject({ phase: 'open', given: 1 });
    valueOf(two!, answer(world, two!, request), world);
    world.runUntil(() => nodes.every((node) => view(node, request).phase === 'done'), 5_000);
    expect(view(two!, request)).toMatchObject({ needed: 5 });
    world.kill(four!);
    world.kill(five!);
    world.runUntil(() => one!.swarm!.status().nodes.filter(({ liveness }) => liveness === 'down').length === 2, 60_000);
    expect(refusalTo(world, one!, world.command(one!, { kind: 'forget', who: 'node-5' }))).toMatch(/RN-MESH-0(71|27) /);
    expect(
      refusalTo(world, one!, world.command(one!, { kind: 'bar', who: `rn1${'a'.repeat(52)}`, reason: 'x' })),
    ).toMatch(/RN-MESH-071 this command needs 5 of 5 voters; 3 can be reached now/);
  });
});

describe('bad answers', () => {
  test('an approval is refused for an unknown request, a second time, at the requester and at a non-voter', () => {
    const world = new World(crypto);
    const [one, two, three, four] = meshOfNodes(world, 4, 3);
    const request = ask(world, one!, drill('node-1', 'node-2', 'node-3'));
    expect(refusalTo(world, two!, answer(world, two!, 'ffffffffffff'))).toMatch(
      /^RN-MESH-073 no request begins with "ffffffff"/,
    );
    expect(refusalTo(world, one!, answer(world, one!, request))).toMatch(
      /^RN-MESH-074 .* was made on this node, which counts as its approval/,
    );
    expect(refusalTo(world, four!, answer(world, four!, request))).toMatch(
      /^RN-MESH-074 this node is not a voter; answer on node-1, node-2, node-3/,
    );
    expect(view(two!, request)).toMatchObject({ phase: 'open', given: 1 });
    world.cut.add(one!.address.host);
    world.cut.add(three!.address.host);
    valueOf(two!, answer(world, two!, request), world);
    expect(refusalTo(world, two!, answer(world, two!, request))).toMatch(/^RN-MESH-074 .* was approved here already/);
    expect(
      refusalTo(world, two!, world.command(two!, { kind: 'set-quorum', command: 'everything', quorum: 2 })),
    ).toMatch(/^RN-MESH-075/);
    expect(refusalTo(world, two!, world.command(two!, drill('node-1', 'node-1')))).toMatch(
      /^RN-MESH-070 a target is named twice/,
    );
  });
});

describe('SECU-12: a log that was cut at one node', () => {
  test('is said of no voter that restarts in good order, right after a decision', () => {
    const world = new World(crypto);
    const nodes = meshOfNodes(world, 3, 3, { snapshots: RAFT_LIMITS });
    world.input(nodes[1]!, { kind: 'stop' });
    world.run(100);
    world.kill(nodes[1]!);
    world.start(nodes[1]!);
    world.run(10_000);
    expect(nodes.flatMap(({ events }) => events.filter(({ code }) => code === 'LEDGER_CUT'))).toEqual([]);
  });

  test('is pointed out by the others, and comes back', () => {
    const world = new World(crypto);
    const nodes = meshOfNodes(world, 3, 3, { snapshots: RAFT_LIMITS });
    const [one, two, three] = nodes;
    const { commitIndex } = two!.swarm!.status().mesh!;
    world.input(two!, { kind: 'stop' });
    world.run(100);
    world.kill(two!);
    two!.disk.ledger = two!.disk.ledger.slice(0, 3);
    world.start(two!);
    world.runUntil(() => two!.swarm!.status().mesh!.commitIndex >= commitIndex, 30_000);
    const told = [one!, three!].flatMap((node) =>
      node.events.filter(({ code, aid }) => code === 'LEDGER_CUT' && aid === two!.text),
    );
    expect(told.length).toBeGreaterThan(0);
    expect(told[0]?.data).toMatchObject({ entries: 3, held: commitIndex });
    expect(
      nodes.flatMap(({ events }) => events.filter(({ code, aid }) => code === 'LEDGER_CUT' && aid !== two!.text)),
    ).toEqual([]);
  });
});
