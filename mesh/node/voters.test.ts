import { describe, expect, test } from 'vitest';
import { withoutRelays } from '#test/kit/without-relays.ts';
import { fromHex } from '#core/bytes/bytes.ts';
import { encodeConsensusMessage } from '#mesh/consensus/wire/message-codec.ts';
import { makeStatement } from '#mesh/hcth/statement-log.ts';
import { encodeVote } from '#mesh/hcth/vote.ts';
import { Outlaw } from '#test/kit/outlaw.ts';
import { KeyRegistry } from '#test/sim/crypto/sim-crypto.ts';
import { meshOfNodes, refusalTo, valueOf } from '#test/kit/worlds.ts';
import { SWARM_LIMITS } from './state/limits.ts';
import type { Command } from './state/step.ts';
import type { DrainStage, Invitation, Ordered } from './state/views.ts';
import { World, type WorldNode } from '#test/kit/small-world.ts';

const crypto = new KeyRegistry().port();

const invite = { kind: 'invite', options: { role: 'member', uses: 1, expiresInMs: 3_600_000, label: null } } as const;
const meshView = (node: WorldNode) => node.swarm!.status().mesh!;
const openInvitations = (world: World, node: WorldNode): number =>
  (valueOf(node, world.command(node, { kind: 'invitations' }), world) as readonly Invitation[]).filter(
    ({ standing }) => standing === 'open',
  ).length;
const others = (nodes: readonly WorldNode[], node: WorldNode): readonly WorldNode[] =>
  nodes.filter((one) => one !== node);

/** Asked for at one node, and approved by a person at another. */
function approved(world: World, by: WorldNode, asker: WorldNode, command: Command): void {
  const { request } = valueOf(asker, world.command(asker, command), world) as Ordered<unknown> & {
    readonly request: string;
  };
  world.run(500);
  valueOf(by, world.command(by, { kind: 'answer', request, approves: true, reason: '' }), world);
}

describe('a mesh of several voters', () => {
  test('C-36, C-37: grows out of one voter; everybody sees the same leader, term and voters; every node decides', () => {
    const world = new World(crypto);
    const nodes = meshOfNodes(world, 5, 3);
    world.run(1_000);
    for (const node of nodes)
      expect(meshView(node)).toMatchObject({ voters: 3, quorum: 2, leader: 'node-1', term: meshView(nodes[0]!).term });
    for (const node of nodes)
      expect(valueOf(node, world.command(node, invite), world)).toMatchObject({ standing: 'open' });
    world.run(1_000);
    for (const node of nodes) expect(meshView(node).commitIndex).toBe(meshView(nodes[0]!).commitIndex);
  });

  test('goes on without its leader, which follows when it is back; observers believe the new one', () => {
    const world = new World(crypto);
    const nodes = meshOfNodes(world, 5, 3);
    const [leader, second] = nodes;
    const before = meshView(second!);
    world.kill(leader!);
    const rest = others(nodes, leader!);
    const tookMs = world.runUntil(
      () => rest.every((node) => !['node-1', null].includes(meshView(node).leader)),
      10_000,
    );
    expect(tookMs).toBeLessThan(5_000);
    expect(meshView(second!).term).toBeGreaterThan(before.term);
    for (const node of rest)
      expect(valueOf(node, world.command(node, invite), world)).toMatchObject({ standing: 'open' });
    world.start(leader!);
    world.runUntil(() => meshView(leader!).commitIndex === meshView(second!).commitIndex, 30_000);
    world.run(3_000);
    for (const node of nodes)
      expect(meshView(node)).toMatchObject({
        leader: meshView(second!).leader,
        term: meshView(second!).term,
        commitIndex: meshView(second!).commitIndex,
      });
  });

  test('C-61: a leader that is stopped in order has a successor at once', () => {
    const world = new World(crypto);
    const [leader, ...rest] = meshOfNodes(world, 3, 3);
    world.run(2_000);
    for (const kind of ['give-way', 'stop'] as const) world.input(leader!, { kind });
    expect(world.runUntil(() => rest.some((node) => node.swarm!.leads), 5_000)).toBeLessThan(200);
  });

  test('C-61: nobody is told to stand who could not be elected without the leader', () => {
    const world = new World(crypto);
    const [leader, second] = meshOfNodes(world, 2, 2);
    world.run(2_000);
    const { term } = meshView(second!);
    for (const kind of ['give-way', 'stop'] as const) world.input(leader!, { kind });
    world.run(500);
    expect(meshView(second!).term).toBe(term);
  });

  test('C-37: what is asked of a leader that loses its power is carried out once, by the next one', () => {
    const world = new World(crypto);
    const nodes = meshOfNodes(world, 5, 3);
    const [leader, second, , , observer] = nodes;
    const before = openInvitations(world, second!);
    world.cut.add(leader!.address.host);
    const asked = [second!, observer!].map((node) => ({ node, id: world.command(node, invite) }));
    world.runUntil(() => asked.every(({ node, id }) => node.replies.has(id)), 6_000);
    for (const { node, id } of asked) expect(valueOf(node, id, world)).toMatchObject({ standing: 'open' });
    expect(openInvitations(world, second!)).toBe(before + 2);
  });

  test('C-37: a command whose answer is lost with the link took effect once, and says so', () => {
    const world = new World(crypto);
    const nodes = meshOfNodes(world, 5, 3);
    const [leader, , , , observer] = nodes;
    const before = openInvitations(world, leader!);
    const asked = world.command(observer!, invite);
    // The first that the leader says after the decision does not arrive.
    const { commitIndex } = meshView(leader!);
    world.breakAfter = (from, to) => from === leader && to === observer && meshView(from).commitIndex > commitIndex;
    expect(refusalTo(world, observer!, asked)).toMatch(/^RN-MESH-038 invite was committed as entry \d+$/);
    expect(openInvitations(world, leader!)).toBe(before + 1);
  });

  test('C-21, H-38: a voter that votes twice in one term is convicted by its two signatures, on every node', () => {
    const world = new World(crypto);
    const nodes = meshOfNodes(world, 4, 3);
    const [leader, second, third] = nodes;
    const { id, tag } = leader!.swarm!.status().mesh!;
    world.kill(third!);
    const outlaw = new Outlaw(world, leader!, {
      identity: third!.identity,
      meshTag: fromHex(tag)!,
      incarnation: 50,
    }).run(60);
    const vote = (number: number, term: number, candidate: WorldNode): void => {
      const scope = { aid: outlaw.self.aid, incarnation: 50, nonce: outlaw.self.boot.nonce };
      const said = { kind: 'vote', body: encodeVote(fromHex(id)!, { term, candidate: candidate.text }) } as const;
      const { object } = makeStatement(
        crypto,
        outlaw.self.signKey,
        scope,
        { number, digest: new Uint8Array(32) },
        said,
      );
      outlaw.send({ kind: 'raft', body: encodeConsensusMessage({ kind: 'vote-reply', term, vote: object }) }).run();
    };
    vote(1, 8, leader!);
    vote(2, 9, leader!);
    vote(3, 9, leader!);
    expect(leader!.codes).not.toContain('EQUIVOCATION');
    vote(4, 9, second!);
    expect(leader!.events.find(({ code }) => code === 'EQUIVOCATION')?.text).toContain(
      'for the vote of term 9 of incarnation 50',
    );
    world.runUntil(() => others(nodes, third!).every((node) => node.codes.includes('EQUIVOCATION')), 5_000);
    // The others decide without it.
    expect(valueOf(leader!, world.command(leader!, invite), world)).toMatchObject({ standing: 'open' });
  });

  test('C-38: a leader that is cut off with a decision on its way learns that it was not applied', () => {
    const world = new World(crypto);
    const nodes = meshOfNodes(world, 4, 3);
    const [leader, second, third] = nodes;
    const before = openInvitations(world, second!);
    world.cut.add(leader!.address.host);
    const asked = world.command(leader!, invite);
    world.runUntil(() => [second!, third!].every((node) => !['node-1', null].includes(meshView(node).leader)), 6_000);
    world.cut.clear();
    expect(refusalTo(world, leader!, asked)).toMatch(/^RN-MESH-036 it was not applied: the leader changed/);
    expect(openInvitations(world, leader!)).toBe(before);
  });

  test('C-48: newcomers that vote may speak as often as that takes', () => {
    const world = new World(crypto);
    // Ten seconds as learners (C-17), and not held up by the few frames a second of newcomers.
    const nodes = meshOfNodes(world, 3, 3, { verified: false, grownWithinMs: 12_000 });
    const { term } = meshView(nodes[0]!);
    world.run(60_000);
    for (const node of nodes) expect(meshView(node)).toMatchObject({ leader: 'node-1', term });
    expect(valueOf(nodes[2]!, world.command(nodes[2]!, invite), world)).toMatchObject({ standing: 'open' });
  });

  test('C-37: the small side of a split is read-only within 3.5 s, and answers what it was asked in the moment of the split', () => {
    const world = new World(crypto);
    const nodes = meshOfNodes(world, 5, 5, { timing: 'lan' });
    const [leader, follower, ...rest] = nodes;
    const asked = [leader!, follower!].map((node) => ({ node, id: world.command(node, invite) }));
    // Whoever is cut off hears nothing, and nobody tells him so.
    for (const node of rest) world.cut.add(node.address.host);
    const late = [leader!, follower!].map((node) => ({ node, id: world.command(node, invite) }));
    world.run(3_500);
    for (const { node, id } of [...asked, ...late]) expect(node.replies.has(id), node.name).toBe(true);
    for (const { node, id } of late) expect(refusalTo(world, node, id)).toContain('read-only: 2 of 5, need 3');
    for (const node of [leader!, follower!])
      expect(refusalTo(world, node, world.command(node, invite))).toMatch(/^RN-MESH-019 read-only: 2 of 5, need 3$/);
    world.cut.clear();
    world.runUntil(() => nodes.every((node) => meshView(node).leader !== null), 30_000);
    expect(valueOf(leader!, world.command(leader!, invite), world)).toMatchObject({ standing: 'open' });
  });

  test('C-37: without a quorum it says so at once, and decides again when one is back', () => {
    const world = new World(crypto);
    const nodes = meshOfNodes(world, 3, 3);
    const [one, two, three] = nodes;
    world.kill(two!);
    world.kill(three!);
    world.run(20_000);
    expect(refusalTo(world, one!, world.command(one!, invite))).toMatch(/read-only: 1 of 3, need 2$/);
    expect(refusalTo(world, one!, world.command(one!, { kind: 'leave' }))).toMatch(/this node is a voter/);
    world.start(two!);
    world.runUntil(() => meshView(one!).leader !== null && meshView(two!).leader !== null, 60_000);
    expect(valueOf(one!, world.command(one!, invite), world)).toMatchObject({ standing: 'open' });
  });

  test('a mesh that lost most of its voters for good is left on the owner’s word; one that has a quorum is not', () => {
    const world = new World(crypto);
    const [one, two, three] = meshOfNodes(world, 3, 3);
    expect(refusalTo(world, one!, world.command(one!, { kind: 'leave', votersLost: true }))).toMatch(
      /enough voters are reachable/,
    );
    world.kill(two!);
    world.kill(three!);
    world.run(20_000);
    const id = world.command(one!, { kind: 'leave', votersLost: true });
    expect(one!.replies.get(id)?.kind).toBe('done');
    expect(one!.events.find(({ code }) => code === 'LEFT_UNRECORDED')?.text).toContain('read-only: 1 of 3, need 2');
  });

  test('a member that leaves during an election waits for the new leader', () => {
    const world = new World(crypto);
    const [leader, second, third, member] = meshOfNodes(world, 4, 3);
    world.run(2_000);
    world.kill(leader!);
    world.run(100);
    valueOf(member!, world.command(member!, { kind: 'leave' }), world);
    world.run(2_000);
    expect(member!.codes).not.toContain('LEFT_UNRECORDED');
    for (const voter of [second!, third!]) expect(voter.codes).toContain('MEMBER_LEFT');
  });

  test('a learner that leaves as it is promoted does not take the quorum with it', () => {
    const start = () => {
      const world = new World(crypto);
      const [founder, learner] = meshOfNodes(world, 2, 1);
      world.latencyMs = 20;
      valueOf(founder!, world.command(founder!, { kind: 'add-voter', who: 'node-2', witness: false }), world);
      return { world, founder: founder!, learner: learner! };
    };
    const undisturbed = start();
    const promotionMs = undisturbed.world.runUntil(() => meshView(undisturbed.founder).voters === 2, 30_000);
    const outcomes = new Set();
    for (let earlyMs = 0; earlyMs <= 200; earlyMs += 10) {
      const { world, founder, learner } = start();
      world.run(promotionMs - earlyMs);
      const id = world.command(learner, { kind: 'leave' });
      world.run(5_000);
      const hasLeft = learner.replies.get(id)?.kind === 'done';
      outcomes.add(hasLeft);
      if (!hasLeft) expect(refusalTo(world, learner, id)).toMatch(/this node is a voter/);
      expect(valueOf(founder, world.command(founder, invite), world)).toMatchObject({ standing: 'open' });
      expect(founder.swarm!.status().nodes, `${earlyMs} ms early`).toHaveLength(hasLeft ? 1 : 2);
    }
    expect(outcomes).toEqual(new Set([true, false]));
  });

  test('a member that reaches a quorum but not the leader leaves unrecorded after the wait', () => {
    const world = new World(crypto);
    const [leader, , , member] = meshOfNodes(world, 4, 3);
    world.run(2_000);
    withoutRelays();
    world.breakAfter = (from, to) => [from, to].includes(leader!) && [from, to].includes(member!);
    world.run(5_000);
    const id = world.command(member!, { kind: 'leave' });
    world.run(SWARM_LIMITS.leaveWaitMsMax - 1_000);
    expect(member!.replies.has(id)).toBe(false);
    world.run(2_000);
    expect(member!.codes).toContain('LEFT_UNRECORDED');
  });

  test('C-33: comes up again when all were off, from what their disks have', () => {
    const world = new World(crypto);
    const nodes = meshOfNodes(world, 3, 3);
    const { commitIndex, term } = meshView(nodes[0]!);
    for (const node of nodes) world.kill(node);
    for (const node of nodes) world.start(node);
    world.runUntil(
      () => nodes.every((node) => meshView(node).leader !== null && meshView(node).commitIndex > commitIndex),
      60_000,
    );
    for (const node of nodes) expect(meshView(node).term).toBeGreaterThan(term);
    expect(valueOf(nodes[2]!, world.command(nodes[2]!, invite), world)).toMatchObject({ standing: 'open' });
    // Each change was told once; after the start only the newest again: its disk did not know yet that it was committed.
    const told = nodes[0]!.events.filter(({ code }) => code === 'VOTERS_CHANGED').map(({ data }) => data?.['voters']);
    expect(told).toEqual([2, 3, 3]);
  });

  test('A-42: an invitation is answered by every voter, also when the one that made it is gone', () => {
    const world = new World(crypto);
    const nodes = meshOfNodes(world, 3, 3);
    const { token } = valueOf(
      nodes[0]!,
      world.command(nodes[0]!, { ...invite, options: { ...invite.options, uses: 2 } }),
      world,
    ) as Invitation;
    const joinAt = (name: string, host: WorldNode): WorldNode => {
      const late = world.add(name);
      world.command(late, { kind: 'join', options: { mode: 'token', token, peers: [] } });
      world.hint(late, host, meshView(nodes[2]!).tag);
      world.runUntil(() => late.swarm!.status().mesh !== null, 30_000);
      return late;
    };
    // One that does not lead: it has the leader decide.
    const early = joinAt('early', nodes[1]!);
    world.runUntil(() => early.swarm!.status().nodes.length === 4, 30_000);
    world.kill(nodes[0]!);
    world.runUntil(() => nodes.slice(1).every((node) => !['node-1', null].includes(meshView(node).leader)), 20_000);
    const late = joinAt('late', nodes[2]!);
    world.runUntil(() => late.swarm!.status().nodes.length === 5, 30_000);
    expect(meshView(late)).toMatchObject({ voters: 3, quorum: 2 });
  });

  test('A-43: a machine that waits at one voter is approved at any node', () => {
    const world = new World(crypto);
    const nodes = meshOfNodes(world, 4, 3, { admission: 'approve' });
    const late = world.add('late');
    world.command(late, { kind: 'join', options: { mode: 'request', mesh: null, expect: null, peers: [] } });
    world.hint(late, nodes[2]!, meshView(nodes[2]!).tag);
    world.runUntil(() => nodes[3]!.swarm!.status().requests.length === 1, 10_000);
    const [request] = nodes[3]!.swarm!.status().requests;
    valueOf(nodes[3]!, world.command(nodes[3]!, { kind: 'approve', fingerprint: request!.fingerprint }), world);
    world.runUntil(() => late.swarm!.status().nodes.length === 5, 30_000);
  });

  test('C-39: a mesh of three gives votes to the other two by itself, and replaces none that a person has taken', () => {
    const world = new World(crypto);
    const nodes = meshOfNodes(world, 3, 1, { choosesVoters: true });
    // In the profile lab a day has 24 minutes; scores are in the log after ten.
    world.runUntil(() => meshView(nodes[0]!).voters === 3, 12 * 60_000);
    expect(nodes[0]!.events.filter(({ code }) => code === 'VOTERS_CHOSEN')).toHaveLength(2);
    approved(world, nodes[2]!, nodes[0]!, { kind: 'remove-voter', who: 'node-2' });
    world.run(60_000);
    expect(meshView(nodes[0]!).voters, 'who had its vote taken gets none by itself').toBe(2);
  });

  test("C-39: a voter that is taken out of service is followed by another one, by nobody's word but its own", () => {
    const world = new World(crypto);
    const nodes = meshOfNodes(world, 4, 1, { choosesVoters: true });
    const votersNow = (): readonly string[] =>
      nodes[3]!.swarm!.status().nodes.flatMap(({ name, voter }) => (voter ? [name] : []));
    world.runUntil(() => meshView(nodes[0]!).voters === 3, 12 * 60_000);
    // Scores are in the log after ten minutes: until then nobody could follow.
    world.run(12 * 60_000);
    const [leaver] = nodes;
    const { capabilities, name } = leaver!.swarm!.status().self;
    const drain = (stage: DrainStage): void =>
      world.input(leaver!, {
        kind: 'announce-self',
        facts: { name, capabilities: { ...capabilities!, drain: stage }, conditions: [] },
      });
    drain('tasks');
    world.run(60_000);
    expect(votersNow(), 'its vote goes last').toContain(name);
    drain('vote');
    world.runUntil(() => !votersNow().includes(name), 120_000);
    expect(votersNow()).toHaveLength(3);
    expect(nodes.flatMap(({ events }) => events.filter(({ code }) => code === 'APPROVAL_WANTED'))).toEqual([]);
    world.kill(leaver!);
    valueOf(nodes[1]!, world.command(nodes[1]!, invite), world);
  });

  test('A-45: a machine that waits takes the place of a member: its name at once, and what it was', () => {
    const world = new World(crypto);
    const nodes = meshOfNodes(world, 4, 3, { admission: 'approve' });
    const [one, two, , old] = nodes;
    world.kill(old!);
    world.runUntil(() => one!.swarm!.status().nodes.some(({ liveness }) => liveness === 'down'), 60_000);
    const fresh = world.add('node-4');
    world.command(fresh, { kind: 'join', options: { mode: 'request', mesh: null, expect: null, peers: [] } });
    world.hint(fresh, two!, meshView(two!).tag);
    world.runUntil(() => one!.swarm!.status().requests.length === 1, 10_000);
    const [request] = one!.swarm!.status().requests;
    // Nobody puts out who is down but the mesh itself: its voters agree without a person.
    valueOf(one!, world.command(one!, { kind: 'close', who: 'node-4', replacedBy: request!.aid }), world);
    world.runUntil(() => one!.swarm!.status().closed.length === 1, 20_000);
    valueOf(one!, world.command(one!, { kind: 'approve', fingerprint: request!.fingerprint }), world);
    world.runUntil(() => fresh.swarm!.status().state === 'member', 30_000);
    expect(one!.swarm!.status().nodes.find(({ aid }) => aid === request!.aid)).toMatchObject({
      name: 'node-4',
      role: 'member',
      voter: false,
      trust: { level: 0 },
    });
    expect(one!.swarm!.status().closed).toMatchObject([{ name: 'node-4', successor: { aid: request!.aid } }]);
  });

  test('ADR 0020: another member gets no vote and puts out nobody by a command that the only voter carries out for it', () => {
    const world = new World(crypto);
    const nodes = meshOfNodes(world, 3, 1, { admission: 'approve' });
    const [one, two] = nodes;
    const options = { role: 'voter', uses: 1, expiresInMs: 3_600_000, label: null } as const;
    valueOf(two!, world.command(two!, { kind: 'invite', options }), world);
    world.run(2_000);
    const wanted = one!.swarm!.status().approvals;
    expect(wanted).toMatchObject([{ operation: 'token-voter', phase: 'open', given: 0 }]);
    const invitedAs = () =>
      (valueOf(one!, world.command(one!, { kind: 'invitations' }), world) as readonly Invitation[]).map(
        ({ role }) => role,
      );
    expect(invitedAs()).not.toContain('voter');
    // The person at the voter decides.
    valueOf(one!, world.command(one!, { kind: 'answer', request: wanted[0]!.id, approves: true, reason: '' }), world);
    expect(invitedAs()).toContain('voter');
    const fresh = world.add('fresh');
    world.command(fresh, { kind: 'join', options: { mode: 'request', mesh: null, expect: null, peers: [] } });
    world.hint(fresh, one!, meshView(one!).tag);
    world.runUntil(() => two!.swarm!.status().requests.length === 1, 10_000);
    const { fingerprint } = two!.swarm!.status().requests[0]!;
    const taking = { kind: 'approve', fingerprint, replaces: 'node-3' } as const;
    expect(refusalTo(world, two!, world.command(two!, taking))).toMatch(/closing node-3 must be done on node-1/);
    valueOf(one!, world.command(one!, taking), world);
    expect(one!.swarm!.status().closed).toMatchObject([{ name: 'node-3' }]);
  });

  test('C-16: the quorum is one value for everybody, never below the majority', () => {
    const world = new World(crypto);
    const nodes = meshOfNodes(world, 4, 3);
    const quorumOf = (quorum: number) => ({ kind: 'set-quorum', command: 'decisions', quorum }) as const;
    for (const quorum of [1, 4])
      expect(refusalTo(world, nodes[3]!, world.command(nodes[3]!, quorumOf(quorum)))).toMatch(
        /with 3 voters it can be 2 to 3/,
      );
    valueOf(nodes[3]!, world.command(nodes[3]!, quorumOf(3)), world);
    world.run(10_000);
    // The fourth node is no voter, so its request waits for people.
    expect(nodes.map((node) => meshView(node).quorum)).toEqual([2, 2, 2, 2]);
    const request = nodes[0]!.swarm!.status().approvals.find(({ operation }) => operation === 'quorum-set')!.id;
    for (const voter of nodes.slice(0, 2))
      valueOf(voter, world.command(voter, { kind: 'answer', request, approves: true, reason: '' }), world);
    world.runUntil(() => nodes.every((node) => meshView(node).quorum === 3), 10_000);
  });

  test('C-43: a voter that was removed while it was cut off learns of its removal when it reconnects', () => {
    const world = new World(crypto);
    const nodes = meshOfNodes(world, 4, 3);
    const [one, two] = nodes;
    const lost = nodes[2]!;
    world.cut.add(lost.address.host);
    approved(world, two!, one!, { kind: 'remove-voter', who: 'node-3' });
    world.run(20_000);
    expect(meshView(lost)).toMatchObject({ voters: 3, leader: null });
    world.cut.clear();
    world.runUntil(() => meshView(lost).commitIndex === meshView(one!).commitIndex, 60_000);
    expect(meshView(lost)).toMatchObject({ voters: 2, leader: 'node-1' });
  });

  test('C-44: a leader with a new key begins its term with it, so that the others can verify what it says', () => {
    const world = new World(crypto);
    const nodes = meshOfNodes(world, 3, 1);
    const [one, two, three] = nodes;
    // The only voter has learners, so it has to be elected after the restart that a rotation is.
    for (const who of ['node-2', 'node-3'])
      valueOf(one!, world.command(one!, { kind: 'add-voter', who, witness: false }), world);
    world.rotate(one!);
    world.runUntil(() => nodes.every((node) => meshView(node).voters === 3), 60_000);
    expect(valueOf(two!, world.command(two!, invite), world)).toMatchObject({ standing: 'open' });
    expect(three!.swarm!.status().nodes.find(({ name }) => name === 'node-1')).toMatchObject({ rotation: 1 });
  });

  test('gives and takes votes, never the last one, and says what is in the way', () => {
    const world = new World(crypto);
    const nodes = meshOfNodes(world, 2, 1);
    const [one, two] = nodes;
    expect(refusalTo(world, one!, world.command(one!, { kind: 'remove-voter', who: 'node-1' }))).toMatch(/only voter/);
    expect(refusalTo(world, one!, world.command(one!, { kind: 'add-voter', who: 'node-1', witness: false }))).toMatch(
      /a voter already/,
    );
    approved(world, one!, two!, { kind: 'add-voter', who: 'node-2', witness: false });
    world.runUntil(() => nodes.every((node) => meshView(node).voters === 2), 60_000);
    expect(refusalTo(world, two!, world.command(two!, { kind: 'leave' }))).toMatch(/voters remove/);
    approved(world, two!, one!, { kind: 'remove-voter', who: 'node-2' });
    world.runUntil(() => nodes.every((node) => meshView(node).voters === 1), 60_000);
    expect(valueOf(two!, world.command(two!, invite), world)).toMatchObject({ standing: 'open' });
  });

  test('the founder can hand its vote over and leave', () => {
    const world = new World(crypto);
    const nodes = meshOfNodes(world, 3, 3);
    const [one, two, three] = nodes;
    valueOf(one!, world.command(one!, { kind: 'remove-voter', who: 'node-1' }), world);
    world.runUntil(
      () =>
        [two!, three!].every(
          (node) => meshView(node).voters === 2 && !['node-1', null].includes(meshView(node).leader),
        ),
      60_000,
    );
    world.runUntil(() => meshView(one!).leader !== null && meshView(one!).leader !== 'node-1', 60_000);
    world.command(one!, { kind: 'leave' });
    world.runUntil(() => [two!, three!].every((node) => node.swarm!.status().nodes.length === 2), 30_000);
    // Nobody is left whom the genesis names: a newcomer follows the log to those who vote now (C-35).
    const { token } = valueOf(two!, world.command(two!, invite), world) as Invitation;
    const late = world.add('late');
    world.command(late, { kind: 'join', options: { mode: 'token', token, peers: [] } });
    world.hint(late, two!, meshView(two!).tag);
    world.runUntil(() => late.swarm!.status().nodes.length === 3 && meshView(late).voters === 2, 30_000);
  });
});

describe('C-52: the card of the leader is put back while another voter is behind', () => {
  test.each(['a', 'b', 'c'])('the third one is elected, and what was decided stays (seed %s)', (seed) => {
    const world = new World(crypto, seed);
    const [one, two, three] = meshOfNodes(world, 3, 3);
    const card = structuredClone(one!.disk);
    world.kill(three!);
    valueOf(one!, world.command(one!, invite), world);
    world.run(5_000);
    world.kill(one!);
    one!.disk = card;
    for (const node of [three!, one!]) world.start(node);
    world.run(20_000);
    for (const node of [one!, two!, three!]) {
      expect(node.swarm!.status().mesh?.leader).toBe(two!.name);
      expect(node.events.map(({ code }) => code)).not.toContain('LEDGER_REPLACED');
    }
  });
});

test('one of two voters stays resigned while a third is added', () => {
  const world = new World(crypto);
  const [first, second] = meshOfNodes(world, 3, 2);
  world.run(1_000);
  world.command(first!, { kind: 'add-voter', who: 'node-3', witness: false });
  world.command(second!, { kind: 'remove-voter', who: 'node-2' });
  world.run(25_000);
  const voters = first!.swarm!.status().nodes.filter(({ voter }) => voter);
  expect(voters.map(({ name }) => name).sort()).toEqual(['node-1', 'node-3']);
});
