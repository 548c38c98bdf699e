import { describe, expect, test } from 'vitest';
import { bytesEqual } from '#core/bytes/bytes.ts';
import { crypto, identityOf } from '#test/kit/identities.ts';
import { packEntry, sealEntry, unpackEntry } from '../entry-codec.ts';
import { decodeLogMessage, encodeLogMessage } from '../wire/log-message-codec.ts';
import type { LogEntry, LogMessage, SealedEntry } from '../log.ts';
import { aidText } from '#mesh/hcth/identity-text.ts';
import { encodeConfiguration } from '../config/configuration.ts';
import { TIMING_PROFILES } from '../config/timing.ts';
import type { MeshLogOptions } from './log-options.ts';
import { MeshLog } from './mesh-log.ts';

const voter = identityOf('ada');
const member = identityOf('bob');

const textOf = (who: typeof voter): string => aidText(who.established.aid);
const at = (mono: number) => ({ mono, wall: mono });

/** What every log begins with. */
const genesis = sealEntry(crypto, voter.signKey, {
  index: 1,
  term: 1,
  previous: new Uint8Array(32),
  kind: 'genesis',
  body: new Uint8Array(0),
  key: { aid: voter.established.aid, incarnation: 1, request: 0 },
  at: 0,
  voter: voter.established.aid,
});

function logOf(
  who: typeof voter,
  entries: readonly SealedEntry[] = [genesis],
  options: Partial<MeshLogOptions> = {},
): MeshLog {
  const log = new MeshLog({
    crypto,
    mesh: new Uint8Array(32),
    stored: { snapshot: null, entries, hard: null },
    understands: () => true,
    intact: true,
    self: { text: textOf(who), aid: who.established.aid, incarnation: 1, signKey: who.signKey },
    founded: { voters: [textOf(voter)], learners: [], quorum: null },
    keys: () => ({
      keyFor: (entry) => (bytesEqual(entry.voter, voter.established.aid) ? voter.established.signKey : undefined),
      keyOf: (signer) => (signer === textOf(voter) ? voter.established.signKey : undefined),
      keyInWhole(entry) {
        return this.keyFor(entry);
      },
      keyCount: (signer) => (signer === textOf(voter) ? 1 : 0),
      took: () => undefined,
      after() {
        return this;
      },
    }),
    approvers: () => [],
    areTrusted: () => true,
    isSoleVoterConvicted: () => false,
    isDoubtful: () => false,
    votes: {
      sign: () => {
        throw new Error('nobody asks for a vote');
      },
      open: () => undefined,
    },
    timing: TIMING_PROFILES.lan,
    fullness: 'ample',
    opening: () => null,
    chance: () => 0.5,
    ...options,
  });
  log.start(at(0));
  return log;
}

function proposed(log: MeshLog, count: number): SealedEntry[] {
  return Array.from({ length: count }, (_, index) => {
    const output = log.propose(
      {
        key: { aid: voter.established.aid, incarnation: 1, request: log.commitIndex + 1 },
        kind: 'test',
        body: new Uint8Array(500).fill(index),
      },
      at(0),
    );
    expect(output.persist).toHaveLength(1);
    return output.committed[0]!.sealed;
  });
}

function forged(entry: LogEntry): SealedEntry {
  return sealEntry(crypto, member.signKey, entry);
}

const append = (entries: readonly SealedEntry[], commit: number) =>
  ({ kind: 'receive', from: 'peer', bytesMax: 4_096, message: { kind: 'append', entries, term: 1, commit } }) as const;

describe('the log with one voter', () => {
  test('a member takes what the voter signed, in order, whoever brings it', () => {
    const entries = proposed(logOf(voter), 3);
    const log = logOf(member);
    log.step({ kind: 'linked', peer: 'peer', commit: 4 }, at(0));
    expect(log.step(append(entries, 4), at(1)).committed).toHaveLength(3);
    expect(log.step(append(entries, 4), at(2))).toMatchObject({ committed: [], faults: [] });
    expect(log.commitIndex).toBe(4);
  });

  test('C-68: while the voter is on two machines, and only then, a member tells the others how far it has come', () => {
    const toldBy = (doubtful: readonly string[]) => {
      const log = logOf(member, [genesis], { isDoubtful: (server) => doubtful.includes(server) });
      for (const peer of [textOf(voter), 'learner']) log.step({ kind: 'linked', peer, commit: 1 }, at(0));
      return log.step({ ...append(proposed(logOf(voter), 1), 2), from: textOf(voter) }, at(1)).send;
    };
    expect(toldBy([textOf(voter)])).toMatchObject([{ to: 'learner', message: { kind: 'committed', commit: 2 } }]);
    expect(toldBy([])).toEqual([]);
  });

  test('an entry that a member signed itself, as itself or in the name of the voter, is a fault of whoever brings it', () => {
    const [first] = proposed(logOf(voter), 1);
    for (const name of [voter, member]) {
      const log = logOf(member, [genesis, first!]);
      log.step({ kind: 'linked', peer: 'peer', commit: 3 }, at(0));
      const entry = forged({ ...first!.entry, index: 3, previous: first!.digest, voter: name.established.aid });
      const output = log.step(append([entry], 3), at(1));
      expect(output).toMatchObject({ committed: [], persist: [], faults: [{ from: 'peer' }] });
      expect(log.commitIndex).toBe(2);
    }
  });

  describe('C-40: a peer holds another history, signed by the voter as well', () => {
    const common = proposed(logOf(voter), 9);
    const [ours, theirs] = [1, 2].map((byte) => {
      const log = logOf(voter, [genesis, ...common]);
      for (let count = 0; count <= byte; count += 1)
        log.propose(
          {
            key: { aid: voter.established.aid, incarnation: byte, request: count + 1 },
            kind: 'test',
            body: Uint8Array.of(byte),
          },
          at(0),
        );
      return log;
    }) as [MeshLog, MeshLog];

    /** A member with our history hears of the other one, and asks for it until it has it. */
    function meet(options: {
      readonly other: Pick<MeshLog, 'commitIndex' | 'head' | 'entriesFrom'>;
      readonly isSoleVoterConvicted?: boolean;
      readonly own?: MeshLog;
    }) {
      const log = logOf(member, [...(options.own ?? ours).committed], {
        isSoleVoterConvicted: () => options.isSoleVoterConvicted ?? false,
      });
      const { commitIndex: commit, head: digest } = options.other;
      const outputs = [log.step({ kind: 'linked', peer: 'peer', commit: 0 }, at(0))];
      let output = log.step(
        {
          kind: 'receive',
          from: 'peer',
          bytesMax: 4_096,
          message: { kind: 'committed', term: 1, commit, digest, leader: null },
        },
        at(0),
      );
      outputs.push(output);
      for (let turn = 0; turn < 20; turn += 1) {
        const asked = output.send.flatMap(({ message }) => (message.kind === 'fetch' ? [message.from] : []));
        if (asked.length === 0) break;
        output = log.step(append(options.other.entriesFrom(asked[0]!, 2_000), options.other.commitIndex), at(turn));
        outputs.push(output);
      }
      return {
        log,
        outputs,
        replaced: outputs.flatMap(({ replaced }) => replaced),
        forks: outputs.flatMap(({ forks }) => forks),
      };
    }

    test('while nobody has said which counts it keeps its own, and blames nobody', () => {
      const { log, outputs, replaced, forks } = meet({ other: theirs });
      expect(outputs.flatMap(({ faults }) => faults)).toEqual([]);
      expect(replaced).toEqual([]);
      expect(forks).toMatchObject([{ from: 'peer', common: 10 }]);
      expect(forks[0]!.theirs.map(({ digest }) => digest)).toEqual(
        theirs.committed.slice(10).map(({ digest }) => digest),
      );
      expect(log.head).toEqual(ours.head);
      expect(log.fork).toBe(forks[0]);
    });

    test('C-41: the one that the owner has settled goes on in a later term, and replaces ours, however long ours is', () => {
      const settled = logOf(voter, theirs.committed.slice(0, 11));
      const output = settled.assertOwn(at(0));
      expect(output.committed).toMatchObject([{ sealed: { entry: { kind: 'raft-noop', term: 2 } } }]);
      const { log, outputs, replaced, forks } = meet({ other: settled });
      expect(forks).toEqual([]);
      expect(replaced).toMatchObject([{ common: 10, dropped: ours.committed.slice(10) }]);
      expect(log.head).toEqual(settled.head);
      expect(outputs.flatMap(({ persist }) => persist)).toEqual([
        { kind: 'rewrite', records: settled.committed.map((sealed) => packEntry(sealed)) },
      ]);
      // And the other way round: who holds what was settled keeps it, and says so.
      const back = meet({ other: ours, own: settled });
      expect(back.replaced).toEqual([]);
      expect(back.outputs.at(-1)!.send).toMatchObject([{ to: 'peer', message: { kind: 'committed', term: 2 } }]);
      // The voter goes on in that term, and after a restart as well.
      expect(proposed(logOf(voter, settled.committed), 1)[0]!.entry.term).toBe(2);
    });

    test('C-67: of two that weigh the same, the one in which several vote by now counts, once they say so', () => {
      const last = theirs.committed.at(-1)!;
      const voters = [textOf(voter), 'peer'];
      const body = encodeConfiguration({ voters, learners: [], quorum: null });
      const grown = sealEntry(crypto, voter.signKey, {
        ...last.entry,
        index: last.entry.index + 1,
        previous: last.digest,
        kind: 'raft-config',
        body,
      });
      const other = logOf(member, [...theirs.committed, grown]);
      const { log } = meet({ other });
      expect(log.head, 'one of the two has said so').toEqual(ours.head);
      const from = textOf(voter);
      const commit = other.commitIndex;
      log.step({ kind: 'linked', peer: from, commit: 0 }, at(30));
      log.step(
        {
          kind: 'receive',
          from,
          bytesMax: 4_096,
          message: { kind: 'committed', term: 1, commit, digest: other.head, leader: from },
        },
        at(30),
      );
      for (let turn = 0; turn < 2; turn += 1) log.step({ ...append(other.committed, commit), from }, at(31));
      expect([log.head, log.fork]).toEqual([other.head, null]);
      expect(meet({ other: ours, own: other }).replaced).toEqual([]);
    });

    test('where the voter is convicted nobody can say it: the longer one counts, of two equally long ones one and the same for everybody', () => {
      expect(meet({ other: theirs, isSoleVoterConvicted: true }).log.head).toEqual(theirs.head);
      expect(meet({ other: ours, own: theirs, isSoleVoterConvicted: true }).log.head).toEqual(theirs.head);
      const even = logOf(voter, theirs.committed.slice(0, ours.commitIndex));
      expect(meet({ other: even, isSoleVoterConvicted: true }).log.head).toEqual(
        meet({ other: ours, own: even, isSoleVoterConvicted: true }).log.head,
      );
    });

    test('an entry of it that the voter has not signed is a fault of whoever brings it', () => {
      const last = theirs.committed.at(-1)!;
      const forgery = forged({ ...last.entry, index: last.entry.index + 1, previous: last.digest });
      const entries = [...theirs.committed, forgery];
      const liar = {
        commitIndex: entries.length,
        head: forgery.digest,
        entriesFrom: (index: number) => entries.slice(index - 1),
      };
      const { log, outputs, replaced, forks } = meet({ other: liar });
      expect(outputs.flatMap(({ faults }) => faults)).toMatchObject([{ from: 'peer' }]);
      expect([replaced, forks]).toEqual([[], []]);
      expect(log.head).toEqual(ours.head);
    });
  });

  test('C-33, C-34: a ledger of one voter is taken over as it is; the voter goes on in its term and writes nothing but decisions', () => {
    const stored = [genesis, ...proposed(logOf(voter), 2)];
    const log = logOf(voter, stored);
    expect(log).toMatchObject({
      commitIndex: 3,
      term: 1,
      decides: true,
      leader: textOf(voter),
      wakeAt: Number.POSITIVE_INFINITY,
    });
    expect(log.wake(at(0))).toMatchObject({ persist: [], send: [], committed: [] });
    const [next] = proposed(log, 1);
    expect(next!.entry).toMatchObject({ index: 4, term: 1, previous: stored[2]!.digest });
    expect(log.decides).toBe(true);
  });

  test('C-47: a founder that has written down a second voter decides nothing alone, though nobody has confirmed that one', () => {
    const voters = [textOf(voter), textOf(member)];
    const next = (previous: SealedEntry, kind: string, body: Uint8Array): SealedEntry =>
      sealEntry(crypto, voter.signKey, {
        ...previous.entry,
        index: previous.entry.index + 1,
        previous: previous.digest,
        kind,
        body,
      });
    const grown = next(genesis, 'raft-config', encodeConfiguration({ voters, learners: [], quorum: null }));
    const last = next(grown, 'test', new Uint8Array(1));
    const stored = {
      snapshot: null,
      entries: [genesis, grown, last],
      hard: { term: 1, vote: null, commit: 1, damagedSince: null },
    };
    const log = logOf(voter, [], { stored });
    log.step({ kind: 'linked', peer: textOf(member), commit: 1 }, at(0));
    expect(log.decides).toBe(false);
    const { persist, answers } = log.propose(
      { key: { ...genesis.entry.key, request: 9 }, kind: 'test', body: new Uint8Array(1) },
      at(1),
    );
    expect(persist).toEqual([]);
    expect(answers).toMatchObject([{ kind: 'refused', refusal: { code: 'not-leader' } }]);
  });

  test('a snapshot comes from one member at a time, and continues at its offset when that one falls silent', () => {
    const log = logOf(member);
    const sentAfter = (from, offset, now) => {
      const message = { kind: 'snapshot', index: 1_000, bytes: 9_000, offset, piece: new Uint8Array(1_000) };
      const { send } = log.step({ kind: 'receive', from, bytesMax: 4_096, message }, at(now));
      return send.map((each) => `${each.to} ${each.message.offset}`);
    };
    for (const peer of ['one', 'two']) log.step({ kind: 'linked', peer, commit: 1_001 }, at(0));
    expect(sentAfter('one', 0, 1)).toEqual(['one 1000']);
    expect([...sentAfter('two', 0, 2), ...sentAfter('one', 0, 3)]).toEqual([]);
    expect(sentAfter('one', 1_000, 4)).toEqual(['one 2000']);
    const { wakeAt } = log;
    expect(log.tick(at(wakeAt)).send).toContainEqual({ to: 'two', message: { kind: 'fetch', from: 2 } });
    expect(sentAfter('two', 0, wakeAt)).toEqual(['two 2000']);
  });

  test('a member never proposes', () => {
    const key = { aid: member.established.aid, incarnation: 1, request: 1 };
    const { answers } = logOf(member).propose({ key, kind: 'test', body: new Uint8Array(0) }, at(0));
    expect(answers).toMatchObject([{ kind: 'refused', refusal: { code: 'not-leader', leader: textOf(voter) } }]);
  });

  test('a peer that asks for the same again and again is sent the log about twice, then once more after a minute', () => {
    const entries = proposed(logOf(voter), 100);
    const log = logOf(voter, [genesis, ...entries]);
    log.step({ kind: 'linked', peer: 'peer', commit: 0 }, at(0));
    const ask = (from: number, now: number): number =>
      log
        .step({ kind: 'receive', from: 'peer', bytesMax: 100_000, message: { kind: 'fetch', from } }, at(now))
        .send.reduce((sum, { message }) => sum + encodeLogMessage(message as LogMessage).length, 0);
    let bytes = 0;
    for (let turn = 0; turn < 1_000; turn += 1) bytes += ask(1 + (turn % 40), 1_000);
    const whole = entries.reduce((sum, entry) => sum + packEntry(entry).length, 0);
    expect(bytes).toBeGreaterThan(whole);
    expect(bytes).toBeLessThan(3 * whole + 200_000);
    expect(ask(1, 62_000)).toBeGreaterThan(0);
  });

  test('entries and messages survive their encoding; cut bytes decode to nothing', () => {
    const [entry] = proposed(logOf(voter), 1);
    const packed = packEntry(entry!);
    expect(unpackEntry(crypto, packed)?.digest).toEqual(entry!.digest);
    const message = encodeLogMessage({ kind: 'append', entries: [entry!], term: 1, commit: 1 });
    expect(decodeLogMessage(message)).toMatchObject({ kind: 'append', commit: 1 });
    const pieces: readonly LogMessage[] = [
      { kind: 'fetch-snapshot', index: 1_000, offset: 7 },
      { kind: 'snapshot', index: 1_000, bytes: 9, offset: 7, piece: Uint8Array.of(1, 2) },
    ];
    for (const piece of pieces) {
      const bytes = encodeLogMessage(piece);
      expect(decodeLogMessage(bytes)).toEqual(piece);
      for (let length = 0; length < bytes.length; length += 1)
        expect(decodeLogMessage(bytes.subarray(0, length))).toBe(undefined);
    }
    for (let length = 0; length < message.length; length += 1)
      expect(decodeLogMessage(message.subarray(0, length))).toBe(undefined);
    for (let length = 0; length < packed.length; length += 7)
      expect(unpackEntry(crypto, packed.subarray(0, length))).toBe(undefined);
  });
});
