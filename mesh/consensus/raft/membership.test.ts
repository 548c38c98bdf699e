import { describe, expect, test } from 'vitest';
import { utf8 } from '#core/bytes/bytes.ts';
import { Group, LONG, MESH, type Seat, TIMING } from '#test/kit/consensus-group.ts';
import { crypto } from '#test/kit/identities.ts';
import type { ConfigChange } from '../config/change.ts';
import { sealEntry } from '../entry-codec.ts';
import { decodeNamedState, encodeNamedState } from '../snapshot/named-state.ts';
import {
  decodeSnapshot,
  encodeProposals,
  encodeSnapshot,
  packSnapshot,
  signSnapshot,
  snapshotDigest,
} from '../snapshot/snapshot.ts';
import type { CapturedState } from '../snapshot/taker.ts';

const others = (group: Group, than: Seat): Seat[] => group.seats.filter((seat) => seat !== than);
const change = (group: Group, at: Seat, wish: ConfigChange) => {
  group.input(at, { kind: 'change', key: group.key(), change: wish });
  return at.answers.at(-1);
};

describe('changes of the configuration', () => {
  test('C-14: not before an entry of the own term is committed; C-15: and one at a time', () => {
    const group = new Group(['ada', 'bob', 'cyd']);
    const leader = group.elect();
    const [bob, cyd] = others(group, leader);
    group.passes = (from) => from === leader;
    change(group, leader, { kind: 'remove', id: cyd!.id });
    expect(leader.view.config.voters).not.toContain(cyd!.id);
    expect(change(group, leader, { kind: 'set-quorum', quorum: 2 })).toMatchObject({
      kind: 'refused',
      refusal: { code: 'change-pending' },
    });
    group.passes = () => true;
    group.pass(TIMING.heartbeatMs * 2);
    expect(leader.answers.at(-1)).toMatchObject({ kind: 'settled' });
    expect(bob!.view.config.voters).not.toContain(cyd!.id);
  });

  test('C-15: the second voter of two is not removed by the first alone', () => {
    const group = new Group(['ada', 'bob']);
    const leader = group.elect();
    const [bob] = others(group, leader);
    const { commit } = leader.view;
    group.passes = (from) => from === leader;
    change(group, leader, { kind: 'remove', id: bob!.id });
    expect(leader.view.commit).toBe(commit);
    group.passes = () => true;
    group.pass(TIMING.heartbeatMs * 2);
    expect(leader.view.commit).toBeGreaterThan(commit);
    group.passes = () => false;
    group.pass(2 * LONG);
    expect(leader.view.role).toBe('leader');
  });

  test('C-15: a change that would leave nobody to decide is refused', () => {
    const group = new Group(['ada', 'bob', 'cyd']);
    const leader = group.elect();
    const [bob, cyd] = others(group, leader);
    group.passes = (from, to) => from !== cyd && to !== cyd;
    group.pass(TIMING.electionMsMin + TIMING.heartbeatMs);
    expect(change(group, leader, { kind: 'remove', id: bob!.id })).toMatchObject({
      kind: 'refused',
      refusal: { code: 'bad-change' },
    });
    expect(change(group, leader, { kind: 'remove', id: cyd!.id })).toMatchObject({ kind: 'settled' });
  });

  test('C-17: a learner has no vote, and is promoted only after it has kept up for ten seconds', () => {
    const group = new Group(['ada']);
    const leader = group.elect();
    const bob = group.add('bob');
    for (let turn = 0; turn < 100; turn += 1) group.propose(leader, `${turn}`);
    expect(change(group, leader, { kind: 'add-learner', id: bob.id, promote: true })).toMatchObject({
      kind: 'settled',
    });
    expect(change(group, leader, { kind: 'promote', id: bob.id })).toMatchObject({
      kind: 'refused',
      refusal: { code: 'bad-change' },
    });
    group.pass(9_500);
    expect(leader.view.config.voters).toEqual([leader.id]);
    expect(bob.view).toMatchObject({ role: 'follower', votes: false, commit: leader.view.commit });
    group.pass(1_500);
    expect(leader.view.config.voters).toEqual([leader.id, bob.id]);
    expect(bob.view.votes).toBe(true);
    // Two voters: neither decides alone.
    group.passes = () => false;
    const { commit } = leader.view;
    group.propose(leader);
    expect(leader.view.commit).toBe(commit);
  });

  test('C-17: a learner that answers and has taken nothing gets no vote, however short the log is', () => {
    const group = new Group(['ada']);
    const leader = group.elect();
    const bob = group.add('bob');
    group.passes = () => false;
    change(group, leader, { kind: 'add-learner', id: bob.id, promote: true });
    const { term } = leader.view;
    for (let span = 0; span < 15_000; span += 500) {
      const message = {
        kind: 'append-reply',
        term,
        accepted: false,
        match: 1,
        hint: { index: 0, term: 0 },
        round: 0,
        incarnation: 1,
        damaged: false,
      } as const;
      group.input(leader, { kind: 'receive', from: bob.id, message });
      group.pass(500);
    }
    expect(leader.view.config.voters).toEqual([leader.id]);
  });

  test('C-51: who alone has the entry that takes its vote stands all the same: nobody else can be elected', () => {
    const group = new Group(['ada', 'bob']);
    const leader = group.elect();
    const [bob] = others(group, leader);
    group.passes = () => false;
    change(group, leader, { kind: 'remove', id: leader.id });
    group.restart(leader);
    expect(leader.view.config.voters).toEqual([bob!.id]);
    group.passes = () => true;
    for (let turn = 0; turn < 8; turn += 1) group.pass(LONG);
    expect(bob!.view).toMatchObject({ role: 'leader', config: { voters: [bob!.id] } });
    expect(leader.view.role).toBe('follower');
  });

  test('C-17: a leader that is removed leads until that is committed, and then no more', () => {
    const group = new Group(['ada', 'bob', 'cyd']);
    const leader = group.elect();
    expect(change(group, leader, { kind: 'remove', id: leader.id })).toMatchObject({ kind: 'settled' });
    expect(leader.view.role).toBe('follower');
    group.pass(3 * LONG);
    expect(group.leader?.view.config.voters).toHaveLength(2);
    expect(leader.view.role).toBe('follower');
  });
});

describe('C-42: a witness', () => {
  test('votes, and does not lead while another one can', () => {
    const group = new Group(['ada', 'bob', 'laptop'], { witnesses: ['laptop'] });
    const laptop = group.seat('laptop');
    // It would always be the first.
    laptop.chance = 0;
    for (let turn = 0; turn < 3; turn += 1) {
      const leader = group.elect();
      expect(leader).not.toBe(laptop);
      group.passes = (from, to) => from !== leader && to !== leader;
      group.pass(3 * LONG);
      expect(group.seats.filter(({ view }) => view.role === 'leader').map(({ name }) => name)).toEqual([
        leader.name === 'ada' ? 'bob' : 'ada',
      ]);
      group.passes = () => true;
      group.pass(LONG);
    }
  });

  test('leads where it alone has what was decided, and gives way as soon as another one has it, too', () => {
    const group = new Group(['ada', 'bob', 'laptop'], { witnesses: ['laptop'] });
    const leader = group.elect();
    const laptop = group.seat('laptop');
    const other = group.seats.find((seat) => seat !== leader && seat !== laptop)!;
    group.passes = (from, to) => from !== other && to !== other;
    group.propose(leader, 'decided by two');
    const { commit } = leader.view;
    group.passes = (from, to) => from !== leader && to !== leader;
    group.pass(6 * LONG);
    expect(laptop.events).toContainEqual(expect.objectContaining({ kind: 'leader-changed', leader: laptop.id }));
    expect(other.view).toMatchObject({ role: 'leader' });
    expect(other.view.commit).toBeGreaterThan(commit);
  });

  test('at least one voter must not be a witness', () => {
    const group = new Group(['ada', 'bob'], { witnesses: ['bob'] });
    const leader = group.elect();
    expect(leader.name).toBe('ada');
    expect(change(group, leader, { kind: 'remove', id: leader.id })).toMatchObject({
      kind: 'refused',
      refusal: { why: expect.stringContaining('at least one voter must not be a witness') },
    });
  });
});

describe('snapshots', () => {
  const limits = { captureEntries: 20, keptEntriesMax: 5, snapshotPieceBytes: 900 };
  const stateOf = (text: string): CapturedState => ({ form: 1, state: utf8(text), kept: [] });

  /** The layer above: its state is the number of entries that it has applied. */
  const capture = (group: Group, seat: Seat): void => {
    const wanted = seat.committed.filter((committed) => committed.capture).at(-1);
    if (wanted === undefined) return;
    const { index } = wanted.sealed.entry;
    group.input(seat, { kind: 'captured', index, captured: stateOf(`${'state '.repeat(300)}${index}`) });
  };

  const filled = (): { readonly group: Group; readonly leader: Seat; readonly absent: Seat } => {
    const group = new Group(['ada', 'bob', 'cyd'], { limits });
    const leader = group.elect();
    const [absent] = others(group, leader);
    group.passes = (from, to) => from !== absent && to !== absent;
    for (let turn = 0; turn < 40; turn += 1) {
      group.propose(leader, `${turn}`);
      if (leader.view.commit % 20 === 0) for (const seat of others(group, absent!)) capture(group, seat);
    }
    group.pass(TIMING.heartbeatMs * 2);
    expect(leader.events.some(({ kind }) => kind === 'snapshot-taken')).toBe(true);
    return { group, leader, absent: absent! };
  };

  test('C-30: who is behind the beginning of the log gets the snapshot in pieces, and goes on from there', () => {
    const { group, leader, absent } = filled();
    group.passes = () => true;
    group.pass(LONG);
    expect(absent.events.some(({ kind }) => kind === 'snapshot-installed')).toBe(true);
    expect(leader.sent.filter(({ kind }) => kind === 'snapshot-request').length).toBeGreaterThan(2);
    expect(absent.view.applied).toBe(leader.view.applied);
    group.restart(absent);
    expect(absent.view.commit).toBeGreaterThan(20);
  });

  test('C-30: a snapshot that was changed, whose digest was not committed, or that too few have signed, is not installed', () => {
    for (const lie of ['bytes', 'proof', 'words'] as const) {
      const { group, leader, absent } = filled();
      const whole = leader.stored.snapshot!;
      const last = whole.proof.at(-1)!;
      const named = decodeNamedState(last.entry.body)!;
      const alone = encodeNamedState({ ...named, words: named.words.filter(({ voter }) => voter === leader.id) });
      const forged = {
        bytes: { ...whole, bytes: whole.bytes.map((byte, at) => (at === whole.bytes.length - 5 ? byte ^ 1 : byte)) },
        proof: { ...whole, proof: whole.proof.slice(0, -1) },
        words: {
          ...whole,
          proof: [
            ...whole.proof.slice(0, -1),
            sealEntry(crypto, leader.identity.signKey, { ...last.entry, body: alone }),
          ],
        },
      }[lie];
      const piece = packSnapshot(forged);
      group.passes = (from, to, message) => {
        if (to !== absent || message.kind !== 'snapshot-request') return true;
        group.step(absent, {
          kind: 'receive',
          from: from.id,
          message: { ...message, bytes: piece.length, offset: 0, piece },
        });
        return false;
      };
      group.pass(LONG);
      expect(
        absent.events.some(({ kind }) => kind === 'snapshot-refused'),
        lie,
      ).toBe(true);
      expect(absent.events.some(({ kind }) => kind === 'snapshot-installed')).toBe(false);
      expect(leader.view.role).toBe('leader');
    }
  });

  test('C-30: a voter that writes down itself as the only one, and signs a state for all, gives it to nobody', () => {
    const { group, leader, absent } = filled();
    const { base, bytes, proof } = leader.stored.snapshot!;
    const content = decodeSnapshot(bytes)!;
    const lie = encodeSnapshot({
      ...content,
      config: { voters: [leader.id], learners: [], quorum: null },
      proposals: encodeProposals(content.proposals),
      state: utf8('everybody else is barred'),
    });
    const digest = snapshotDigest(crypto, lie);
    const words = [{ voter: leader.id, signature: signSnapshot(crypto, leader.identity.signKey, MESH, digest) }];
    const body = encodeNamedState({ index: base.index, form: content.form, digest, words });
    const named = sealEntry(crypto, leader.identity.signKey, {
      ...proof.at(-1)!.entry,
      index: base.index + 1,
      previous: base.digest,
      voter: leader.identity.established.aid,
      body,
    });
    const piece = packSnapshot({ bytes: lie, proof: [named] });
    const { term } = leader.view;
    const message = {
      kind: 'snapshot-request',
      term,
      round: 1,
      index: base.index,
      bytes: piece.length,
      offset: 0,
      piece,
    } as const;
    group.step(absent, { kind: 'receive', from: leader.id, message });
    expect(absent.events).toContainEqual(
      expect.objectContaining({
        kind: 'snapshot-refused',
        why: expect.stringContaining('fewer than two trusted voters have signed'),
      }),
    );
    expect(absent.view.commit).toBeLessThan(base.index);
  });

  test('C-30: a leader whose state is not the one of a quorum names none, and leads no longer; the others go on', () => {
    const group = new Group(['ada', 'bob', 'cyd'], { limits });
    const leader = group.elect();
    while (leader.view.commit < 20) group.propose(leader, 'x');
    group.input(leader, { kind: 'captured', index: 20, captured: stateOf('another state') });
    for (const seat of others(group, leader)) capture(group, seat);
    expect(leader.events.some(({ kind }) => kind === 'state-diverged')).toBe(true);
    expect(leader.view.role).toBe('follower');
    const next = group.elect();
    group.pass(LONG);
    expect(next).not.toBe(leader);
    expect(next.events.some(({ kind }) => kind === 'snapshot-taken')).toBe(true);
  });

  test('C-30: whose state is not the one that was committed notices it, and stops being counted', () => {
    const group = new Group(['ada', 'bob', 'cyd'], { limits });
    const leader = group.elect();
    const [bob] = others(group, leader);
    while (leader.view.commit < 20) group.propose(leader, 'x');
    group.input(bob!, { kind: 'captured', index: 20, captured: stateOf('another state') });
    for (const seat of others(group, bob!)) capture(group, seat);
    group.pass(TIMING.heartbeatMs * 2);
    expect(bob!.events.some(({ kind }) => kind === 'state-diverged')).toBe(true);
    expect(bob!.view.votes).toBe(false);
  });
});
