import { describe, expect, test } from 'vitest';
import { aidText } from '#mesh/hcth/identity-text.ts';
import { bytesFor, crypto, identityOf } from '#test/kit/identities.ts';
import { type Configuration, encodeConfiguration } from '#mesh/consensus/config/configuration.ts';
import { sealEntry } from '#mesh/consensus/entry-codec.ts';
import type { SealedEntry } from '#mesh/consensus/log.ts';
import { countCommitted, type CommittedNotice } from './commit-rule.ts';
import { packHardState, unpackHardState } from './stored-log.ts';

const idOf = (name: string): string => aidText(identityOf(name).established.aid);
const votedBy = (...names: readonly string[]): Configuration => ({
  voters: names.map(idOf),
  learners: [],
  quorum: null,
});
const head = bytesFor('entry 10', 32);

/** Entries from 11 on, each by whom it says; a configuration where one is given. */
function chain(...made: readonly (readonly [string, Configuration?])[]): readonly SealedEntry[] {
  const entries: SealedEntry[] = [];
  for (const [name, config] of made) {
    const { established, signKey } = identityOf(name);
    entries.push(
      sealEntry(crypto, signKey, {
        index: 11 + entries.length,
        term: 3,
        previous: entries.at(-1)?.digest ?? head,
        kind: config === undefined ? 'rename' : 'raft-config',
        body: config === undefined ? new Uint8Array(0) : encodeConfiguration(config),
        key: { aid: established.aid, incarnation: 1, request: entries.length },
        at: 0,
        voter: established.aid,
      }),
    );
  }
  return entries;
}

const said = (
  pending: readonly SealedEntry[],
  words: Readonly<Record<string, number>>,
): ReadonlyMap<string, CommittedNotice> =>
  new Map(
    Object.entries(words).map(([name, commit]) => [
      idOf(name),
      { commit, digest: pending[commit - 11]?.digest ?? head },
    ]),
  );

const count = (
  config: Configuration,
  pending: readonly SealedEntry[],
  notices: ReadonlyMap<string, CommittedNotice>,
): number => countCommitted({ index: 10, digest: head, config }, pending, notices);

describe('C-35: what an observer believes', () => {
  const three = votedBy('ada', 'bob', 'cy');

  test('where one votes, what that one signed; nothing that another did', () => {
    expect(count(votedBy('ada'), chain(['ada'], ['ada']), new Map())).toBe(2);
    expect(count(votedBy('ada'), chain(['ada'], ['bob'], ['bob']), new Map())).toBe(1);
  });

  test('where several vote, as far as a quorum of them has said', () => {
    const pending = chain(['ada'], ['ada'], ['ada']);
    expect(count(three, pending, new Map())).toBe(0);
    expect(count(three, pending, said(pending, { ada: 13 }))).toBe(0);
    expect(count(three, pending, said(pending, { ada: 13, bob: 12 }))).toBe(2);
    expect(count(three, pending, said(pending, { ada: 13, bob: 12, cy: 13 }))).toBe(3);
  });

  test('not by the word of who does not vote, nor about another chain', () => {
    const pending = chain(['ada'], ['ada']);
    expect(count(three, pending, said(pending, { ada: 12, dee: 12, eve: 12 }))).toBe(0);
    const other = chain(['bob'], ['bob']);
    expect(count(three, pending, new Map([...said(pending, { ada: 12 }), ...said(other, { bob: 12 })]))).toBe(0);
  });

  test('not whoever writes down new voters, for their sake: neither a member that never voted nor one voter alone', () => {
    for (const name of ['dee', 'ada']) {
      const taken = chain([name, votedBy(name)], [name], [name]);
      for (const notices of [new Map<string, CommittedNotice>(), said(taken, { [name]: 13 })])
        expect(count(three, taken, notices)).toBe(0);
    }
    const moved = chain(['ada', votedBy('ada', 'eve', 'fay')], ['ada'], ['ada']);
    expect(count(three, moved, said(moved, { ada: 13, eve: 13, fay: 13 }))).toBe(0);
    expect(count(three, moved, said(moved, { ada: 13, bob: 11, eve: 13 })), 'bob has it, too').toBe(3);
  });

  test('who can ask nobody that it knows follows the signatures of those who voted at the time, to as many as it believed before', () => {
    const moved = chain(['ada', votedBy('ada', 'eve', 'fay')], ['eve', votedBy('eve', 'fay')], ['eve']);
    const alone = (pending: readonly SealedEntry[], notices: ReadonlyMap<string, CommittedNotice>): number =>
      countCommitted({ index: 10, digest: head, config: three }, pending, notices, true);
    expect(alone(moved, said(moved, { eve: 13 }))).toBe(0);
    expect(alone(moved, said(moved, { eve: 13, fay: 13 }))).toBe(3);
    const usurped = chain(['eve', votedBy('eve', 'fay')], ['eve']);
    expect(alone(usurped, said(usurped, { eve: 12, fay: 12 })), 'eve never voted').toBe(0);
    const single = chain(['ada', votedBy('ada')], ['ada']);
    expect(alone(single, said(single, { ada: 12 })), 'one voice in the place of two').toBe(0);
  });

  test('C-64: that a learner has got the vote that it was to get, by a quorum of those who vote with it', () => {
    const learning = (promote: boolean): Configuration => ({
      ...votedBy('ada', 'bob'),
      learners: [{ id: idOf('cy'), promote, incarnation: 1 }],
    });
    const believed = (known: Configuration, next: Configuration, words: Record<string, number>): number => {
      const pending = chain(['ada', next]);
      return count(known, pending, said(pending, words));
    };
    expect(believed(learning(true), three, { ada: 11, cy: 11 })).toBe(1);
    expect(believed(learning(true), three, { ada: 11 }), 'no quorum').toBe(0);
    expect(believed(learning(false), three, { ada: 11, cy: 11 }), 'it was to get none').toBe(0);
    expect(believed(learning(true), votedBy('ada', 'bob', 'eve'), { ada: 11, eve: 11 }), 'a stranger').toBe(0);
    expect(believed(learning(true), votedBy('ada', 'cy', 'eve'), { ada: 11, cy: 11, eve: 11 }), 'bob is put out').toBe(
      0,
    );
    expect(
      believed(learning(true), votedBy('ada', 'bob', 'cy', 'eve'), { ada: 11, cy: 11, eve: 11 }),
      'a stranger besides',
    ).toBe(0);
    expect(believed({ ...learning(true), quorum: 3 }, three, { ada: 11, cy: 11 }), 'a lower quorum').toBe(0);
  });

  test('a change of who votes when those before it and those after it have it', () => {
    const two = votedBy('ada', 'bob');
    const grows = chain(['ada', two], ['ada']);
    expect(count(votedBy('ada'), grows, new Map()), 'the only voter alone cannot say that there are two').toBe(0);
    expect(count(votedBy('ada'), grows, said(grows, { ada: 12, bob: 11 }))).toBe(1);
    const further = chain(['ada', two], ['ada', three]);
    expect(
      count(votedBy('ada'), further, said(further, { ada: 12, cy: 12 })),
      'bob does not speak: ada, whom it believed, and a quorum of the three do',
    ).toBe(2);
    expect(count(votedBy('dee'), further, said(further, { ada: 12, cy: 12 })), 'nobody whom it believed').toBe(0);
    const shrinks = chain(['ada', votedBy('ada')]);
    expect(count(two, shrinks, new Map()), 'nor that it is the only one').toBe(0);
    expect(count(two, shrinks, said(shrinks, { ada: 11, bob: 11 }))).toBe(1);
  });
});

test('C-33: a hard state survives its encoding; anything else in the journal is none', () => {
  for (const hard of [
    { term: 7, vote: idOf('ada'), commit: 12, damagedSince: null },
    { term: 1, vote: null, commit: 0, damagedSince: 4 },
  ]) {
    const record = packHardState(hard);
    expect(unpackHardState(record)).toEqual(hard);
    for (let length = 0; length < record.length; length += 1)
      expect(unpackHardState(record.subarray(0, length))).toBe(undefined);
  }
  const [entry] = chain(['ada']);
  expect(unpackHardState(entry!.bytes)).toBe(undefined);
});
