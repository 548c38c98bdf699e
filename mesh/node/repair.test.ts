import { describe, expect, test } from 'vitest';
import { fromHex } from '#core/bytes/bytes.ts';
import { encodeRepair } from '#mesh/admission/repair-record.ts';
import { packEntry, sealEntry, unpackEntry } from '#mesh/consensus/entry-codec.ts';
import type { SealedEntry } from '#mesh/consensus/log.ts';
import { decodeStanding, encodeStanding, type Standing } from '#mesh/consensus/repair/standing.ts';
import { encodeLogMessage } from '#mesh/consensus/wire/log-message-codec.ts';
import { encodeConsensusMessage } from '#mesh/consensus/wire/message-codec.ts';
import { auditLog } from '#mesh/ledger/audit.ts';
import { Outlaw } from '#test/kit/outlaw.ts';
import { World, type WorldNode, type WorldNodeOptions } from '#test/kit/small-world.ts';
import { meshOfNodes, refusalTo, valueOf } from '#test/kit/worlds.ts';
import { KeyRegistry } from '#test/sim/crypto/sim-crypto.ts';
import type { FollowPlan, RepairPlan } from './state/repair-views.ts';
import type { Command } from './state/step.ts';
import type { Invitation } from './state/views.ts';

const crypto = new KeyRegistry().port();
const INVITE = { kind: 'invite', options: { role: 'member', uses: 1, expiresInMs: 3_600_000, label: null } } as const;
const REPAIR = { kind: 'repair-quorum', reason: 'flood', plan: null } as const;
const NO_SNAPSHOTS = { snapshots: { captureEntries: 1_000, keptEntriesMax: 256 } };

const view = (node: WorldNode) => node.swarm!.status().mesh!;
const logOf = (node: WorldNode): readonly SealedEntry[] =>
  node.swarm!.log().map((record) => unpackEntry(crypto, record)!);

function audit(node: WorldNode) {
  const verdict = auditLog(crypto, node.swarm!.log());
  if (verdict.kind === 'broken') throw new Error(verdict.why);
  return { ...verdict, repairs: verdict.commands.filter(({ operation }) => operation === 'quorum-repair') };
}

/** Four nodes, and their owner. */
function stage(voters: number, options: WorldNodeOptions = {}) {
  const world = new World(crypto);
  const [one, two, three, four] = meshOfNodes(world, 4, voters, { choosesVoters: false, ...options }) as [
    WorldNode,
    WorldNode,
    WorldNode,
    WorldNode,
  ];
  const say = (node: WorldNode, command: Command): unknown => valueOf(node, world.command(node, command), world);
  const confirm = (node: WorldNode, command: Extract<Command, { plan: unknown }>): unknown => {
    const done = say(node, { ...command, plan: (say(node, command) as RepairPlan).id });
    world.run(500);
    return done;
  };
  return {
    world,
    one,
    two,
    three,
    four,
    say,
    refusal: (node: WorldNode, command: Command) => refusalTo(world, node, world.command(node, command)),
    repair: (node: WorldNode) => confirm(node, REPAIR) as RepairPlan,
    follow: (node: WorldNode, whom: WorldNode) =>
      confirm(node, { kind: 'follow', who: whom.name, plan: null }) as FollowPlan,
    lose: (...nodes: WorldNode[]) => {
      for (const node of nodes) world.kill(node);
      world.run(30_000);
    },
    agree: (...nodes: WorldNode[]) => {
      world.run(2_000);
      expect(nodes.map((node) => audit(node).head)).toEqual(nodes.map(() => audit(nodes[0]!).head));
    },
  };
}

describe('the repair of a lost quorum', () => {
  test('C-53: is refused while a quorum can be reached, just after a start, and for another plan', () => {
    const { world, one, two, three, four, lose, refusal } = stage(3);
    lose(one);
    for (const node of [two, four])
      expect(refusal(node, REPAIR)).toBe('RN-MESH-053 2 of 3 voters can be reached, and 2 are enough');
    expect(refusal(four, { kind: 'follow', who: two.name, plan: null })).toContain('nothing to follow');
    expect(refusal(four, { kind: 'follow', who: four.name, plan: null })).toContain('that is this node');
    lose(two, three);
    world.start(three);
    expect(refusal(three, REPAIR)).toContain('RN-MESH-053');
    world.run(30_000);
    expect(refusal(three, { ...REPAIR, plan: '00000000' })).toContain('RN-MESH-056');
    expect(audit(three).repairs).toEqual([]);
  });

  test('C-53: is refused at a node that has slept while the votes were handed on, as long as somebody reports a leader', () => {
    const { world, one, two, three, four, say, lose, refusal } = stage(1);
    lose(four);
    for (const { name } of [two, three]) say(one, { kind: 'add-voter', who: name, witness: false });
    world.runUntil(() => view(three).voters === 3, 60_000);
    lose(one);
    for (let at = 0; at < 20; at += 1) say(two, INVITE);
    world.start(four);
    lose();
    expect(refusal(four, REPAIR)).toMatch(/^RN-MESH-053 node-[23] reports a leader/);
    lose(two);
    expect(say(four, REPAIR)).toMatchObject({ heir: 'node-4', repair: null });
  });

  test('C-53: the plan names the lost and the newest log, and changes nothing; C-54: what may have been decided stays, what waits is stopped', () => {
    const { world, one, two, three, four, say, lose, repair } = stage(3, NO_SNAPSHOTS);
    say(one, { kind: 'set-admission', admission: 'open' });
    world.run(500);
    for (const node of [two, three]) world.kill(node);
    world.command(one, INVITE);
    lose();
    const before = four.disk.ledger.length;
    expect(say(four, REPAIR)).toMatchObject({
      lost: ['node-2', 'node-3'],
      survivors: [{ name: 'node-1', voter: true }, { name: 'node-4' }],
      repair: null,
    });
    expect(four.disk.ledger).toHaveLength(before);
    const done = repair(one);
    expect(done.undecided).toBeGreaterThan(0);
    expect(done.stopped).toHaveLength(1);
    expect(say(one, { kind: 'invitations' })).toHaveLength(2);
    expect(audit(one).commands.find(({ operation }) => operation === 'policy-set')?.phase).toBe('stopped');
  });

  test.each([0, 20])(
    'C-54, C-56, C-58: the mesh stays itself through restarts, and a newcomer verifies the record, %i decisions later',
    (count) => {
      const { world, one, two, three, four, say, lose, repair, follow, agree } = stage(3);
      const { id } = view(three);
      lose(one, two);
      const done = repair(three);
      for (let at = 0; at < count; at += 1) say(three, INVITE);
      expect(view(three).repairs).toMatchObject([{ kind: 'unfollowed', nodes: ['node-4'] }]);
      expect(view(four)).toMatchObject({
        voters: 3,
        repairs: [{ kind: 'offered', next: expect.stringContaining('robonet voters follow node-3') as string }],
      });
      expect(follow(four, three)).toMatchObject({ repair: { id: done.repair, heir: 'node-3' }, hasQuorum: false });
      for (const node of [three, four]) world.kill(node);
      for (const node of [three, four]) world.start(node);
      world.run(15_000);
      const late = world.add('late');
      world.command(late, {
        kind: 'join',
        options: { mode: 'token', token: (say(four, INVITE) as Invitation).token, peers: [] },
      });
      world.hint(late, three, view(three).tag);
      world.run(10_000);
      say(three, { kind: 'forget', who: one.name });
      for (const { name } of [four, late]) say(three, { kind: 'add-voter', who: name, witness: false });
      world.runUntil(() => [three, four, late].every((node) => view(node).voters === 3), 60_000);
      lose(three);
      say(late, INVITE);
      agree(four, late);
      for (const node of [four, late]) {
        expect(view(node)).toMatchObject({ id, admission: 'token', repairs: [] });
        expect(audit(node).repairs).toMatchObject([
          {
            id: done.repair,
            by: { name: 'node-3' },
            reason: 'flood',
            targets: [{ name: 'node-1' }, { name: 'node-2' }],
          },
        ]);
        expect(
          node.codes.filter(
            (code) => /DEGRADED|DIVERGED|DAMAGED|FORKED|SNAPSHOT_REFUSED/.test(code) && code !== 'PAST_DAMAGED',
          ),
        ).toEqual([]);
      }
    },
  );

  test.each(['forget', 'close'] as const)('status stops asking a member to follow after `node %s`', (kind) => {
    const { world, one, two, three, four, say, lose, repair } = stage(3);
    lose(one, two);
    repair(three);
    world.run(5_000);
    expect(view(three).repairs).toMatchObject([{ kind: 'unfollowed', nodes: ['node-4'] }]);
    say(three, kind === 'forget' ? { kind, who: four.name } : { kind, who: four.name, replacedBy: null });
    expect(view(three).repairs).toEqual([]);
    world.run(60_000);
    expect(view(three).repairs).toEqual([]);
  });

  test('C-54: a member that never voted, with a key that the log has not heard of, is the heir of the only voter; and another one is its heir; trust stays', () => {
    const { world, one, two, three, four, say, lose, repair, follow, agree } = stage(1);
    lose(one);
    world.rotate(two);
    lose();
    const trust = (): number => four.swarm!.status().nodes.find(({ aid }) => aid === three.text)!.trust!.score;
    world.runUntil(() => trust() > 0, 900_000);
    const trusted = trust();
    repair(two);
    follow(three, two);
    lose(two);
    repair(three);
    for (let at = 0; at < 10; at += 1) say(three, INVITE);
    follow(four, three);
    say(four, INVITE);
    agree(three, four);
    expect(trust()).toBeGreaterThanOrEqual(trusted);
    expect(audit(four).repairs.map(({ by }) => by.name)).toEqual(['node-2', 'node-3']);
  });

  test('C-55, C-57: a voter that cuts itself off and repairs moves nobody and stops nobody; C-56: it can take that back', () => {
    const { world, one, two, three, four, say, lose, repair, follow, agree } = stage(3);
    lose(one, two, four);
    repair(three);
    for (let at = 0; at < 20; at += 1) say(three, INVITE);
    for (const node of [one, two, four]) world.start(node);
    world.run(30_000);
    say(four, INVITE);
    agree(one, two, four);
    expect(audit(four).repairs).toEqual([]);
    expect(view(one)).toMatchObject({ voters: 3, repairs: [{ kind: 'offered' }] });
    expect(view(one).term).toBeLessThan(1_000);
    expect(say(four, { kind: 'follow', who: three.name, plan: null })).toMatchObject({ hasQuorum: true, done: false });
    expect(follow(three, one)).toMatchObject({
      repair: null,
      differences: expect.arrayContaining(['20 invitations are void']) as string[],
    });
    world.run(60_000);
    agree(one, two, three, four);
    lose(one);
    say(three, INVITE);
  });
});

describe('a repair that is smuggled in', () => {
  const raft = (body: Uint8Array) => ({ kind: 'raft', body }) as const;
  const as = (world: World, who: WorldNode, to: WorldNode) =>
    new Outlaw(world, to, { identity: who.identity, meshTag: fromHex(view(to).tag)!, incarnation: 50 }).run(60);

  test.each(['append', 'append-request'] as const)('C-55: as an ordinary entry, in an %s, is not taken', (kind) => {
    const { world, one, two, three, lose, repair } = stage(kind === 'append' ? 1 : 3, NO_SNAPSHOTS);
    lose(one, two);
    repair(three);
    const [last, sealed] = logOf(three).slice(-2) as [SealedEntry, SealedEntry];
    world.kill(three);
    world.start(two);
    const { term, index: commit, previous: digest } = sealed.entry;
    const message = { term, commit, entries: [sealed] };
    const body =
      kind === 'append'
        ? encodeLogMessage({ kind, ...message })
        : encodeConsensusMessage({ kind, ...message, previous: last.entry, digest, round: 1 });
    as(world, three, two).send(raft(body)).run(500);
    expect(two.events.map(({ text }) => text).join()).toContain(`entry ${commit} is not signed by`);
    expect(audit(two).repairs).toEqual([]);
  });

  test('C-53: who reports a leader holds a repair up, unless it is behind', () => {
    const { world, one, two, three, lose } = stage(1);
    lose(one, three);
    const outlaw = as(world, three, two);
    const answered = (commit: number): string => {
      const id = world.command(two, REPAIR);
      outlaw
        .send(
          raft(
            encodeStanding({
              kind: 'standing',
              asks: false,
              isLed: true,
              repair: null,
              commit,
              end: { index: commit, term: 1 },
            }),
          ),
        )
        .run();
      return refusalTo(world, two, id);
    };
    expect(answered(view(two).commitIndex)).toContain('RN-MESH-053 node-3 reports a leader');
    expect(answered(view(two).commitIndex - 1)).toContain('"lost":["node-1"]');
  });

  test('C-55: in a snapshot is not taken', () => {
    const { world, one, two, three, say, lose, repair } = stage(1);
    lose(one);
    repair(three);
    for (let at = 0; at < 20; at += 1) say(three, INVITE);
    const parcel = three.swarm!.log()[0]!;
    const commit = view(three).commitIndex;
    world.kill(three);
    const outlaw = as(world, three, two);
    outlaw.send(raft(encodeLogMessage({ kind: 'append', term: 1, commit, entries: [] }))).run();
    for (let offset = 0; offset < parcel.length; offset += 3_000)
      outlaw
        .send(
          raft(
            encodeLogMessage({
              kind: 'snapshot',
              index: commit,
              bytes: parcel.length,
              offset,
              piece: parcel.subarray(offset, offset + 3_000),
            }),
          ),
        )
        .run(200);
    expect(two.codes).toContain('LEDGER_FORKED');
    expect(audit(two).repairs).toEqual([]);
  });

  test('C-56: under the name of another heir, or with an entry that was edited, is not followed even on the owner’s word', () => {
    const { world, one, two, three, four, lose, repair } = stage(1, NO_SNAPSHOTS);
    lose(one);
    repair(three);
    const log = logOf(three);
    const { digest, entry } = log.at(-1)!;
    world.kill(three);
    const outlaw = as(world, three, two);
    const offer = (heir: WorldNode, entries: readonly SealedEntry[]): string => {
      const id = world.command(two, { kind: 'follow', who: three.name, plan: null });
      const mark = { digest, heir: heir.identity.established.aid };
      outlaw
        .send(
          raft(
            encodeStanding({
              kind: 'standing',
              asks: false,
              isLed: true,
              repair: mark,
              commit: entry.index,
              end: entry,
            }),
          ),
        )
        .run();
      for (const sealed of entries)
        outlaw
          .send(raft(encodeLogMessage({ kind: 'append', term: entry.term, commit: entry.index, entries: [sealed] })))
          .run();
      return refusalTo(world, two, id);
    };
    expect(offer(three, log)).toContain('no refusal');
    expect(offer(four, log)).toContain('is not the one that it announced');
    expect(offer(three, log.with(1, sealEntry(crypto, outlaw.self.signKey, log[1]!.entry)))).toContain(
      'entry 2 is not signed by an authorised voter',
    );
  });

  test('C-58: at a node without a log, by somebody who has not admitted it, is only offered', () => {
    const { world, one, two, three, lose, repair } = stage(1);
    lose(one, two);
    repair(three);
    two.disk.ledger.length = 0;
    world.start(two);
    world.hint(two, three, view(three).tag);
    world.run(60_000);
    expect(view(two)).toMatchObject({ leader: 'node-1', repairs: [{ kind: 'offered', nodes: ['node-3'] }] });
  });

  test('C-54: by a stranger does not pass the audit', () => {
    const { world, one } = stage(1, NO_SNAPSHOTS);
    const { established: heir, signKey } = as(world, world.add('stranger'), one).self;
    const { entry, digest } = logOf(one).at(-1)!;
    const body = encodeRepair({ heir, membership: new Uint8Array(0), voters: [], lost: [], reason: '' });
    const forged = sealEntry(crypto, signKey, {
      ...entry,
      index: entry.index + 1,
      previous: digest,
      kind: 'raft-repair',
      body,
      voter: heir.aid,
    });
    expect(auditLog(crypto, [...one.swarm!.log(), packEntry(forged)])).toMatchObject({
      kind: 'broken',
      why: expect.stringContaining('signature') as string,
    });
  });
});

test('C-59: of two histories that have both passed a snapshot, a node takes the one that its owner names', () => {
  const { world, one, two, three, four, say, lose, follow, agree } = stage(1);
  lose(three, four);
  const ledger = [...one.disk.ledger];
  for (let at = 0; at < 15; at += 1) say(one, INVITE);
  agree(one, two);
  lose(one, two);
  one.disk.ledger.splice(0, Infinity, ...ledger);
  world.start(one);
  lose();
  for (let at = 0; at < 15; at += 1) say(one, INVITE);
  world.start(two);
  lose();
  expect(view(two).repairs).toMatchObject([{ kind: 'forked', nodes: ['node-1'] }]);
  follow(two, one);
  say(two, INVITE);
  agree(one, two);
  for (const node of [one, two]) expect(view(node).repairs).toEqual([]);
});

test('C-57: a standing is read back whole, and no beginning of it is one', () => {
  const repair = { digest: new Uint8Array(32).fill(1), heir: new Uint8Array(32).fill(2) };
  const standing: Standing = {
    kind: 'standing',
    asks: true,
    isLed: false,
    repair,
    commit: 7,
    end: { index: 9, term: 1_002 },
  };
  const bytes = encodeStanding(standing);
  expect(decodeStanding(bytes)).toEqual(standing);
  for (let length = 0; length < bytes.length; length += 1)
    expect(decodeStanding(bytes.subarray(0, length))).toBeUndefined();
});
