import { describe, expect, test, vi } from 'vitest';
import * as z from 'zod';
import { crypto, identityOf } from '#test/kit/identities.ts';
import { stub } from '#test/kit/stub.ts';
import { Control } from './control.ts';
import { OPERATION_LIMITS as LIMITS } from './limits.ts';
import { Mandates } from './mandates.ts';
import { keepPrivate } from './private-data.ts';
import { Records } from './records.ts';
import { Runner } from './runner.ts';
import { signOperation } from './signature.ts';
import { possibleStandbys, standBy } from './standbys.ts';

const KIND = { name: 'test.run', input: z.string(), title: () => 'the test', locks: () => ['disk'], needsAdmin: false };
const KIM = { kind: 'operator', name: 'kim', node: 'a', role: 'admin', key: 'key' };
const members = { self: () => ({ aid: 'a', name: 'attic' }) };
const other = (state, locks) => ({ id: 'other', progress: { state, locks, title: 'another' } });

describe('an operation', () => {
  function controlWith({ kind, others = [], isAdmin = true }) {
    const calls = [];
    const write = (name) => async () => calls.push(name);
    const records = stub({
      list: () => others,
      get: () => others[0],
      create: write('create'),
      update: write('update'),
    });
    const mandates = stub({ declared: async () => ({ steps: { kind: { ...KIND, ...kind } } }) });
    const platform = stub({ members, platformOf: () => stub(), authority: { actsAsAdmin: () => isAdmin } });
    return { control: new Control({ platform, records, mandates }, stub()), calls };
  }

  test('starts', async () => {
    const { control, calls } = controlWith({ others: [other('running', ['network'])] });
    await control.start({ kind: KIND.name, input: '', acceptLosses: [] }, KIM);
    expect(calls).toEqual(['create']);
  });

  test('that is local starts although other nodes have reached the limit', async () => {
    const others = Array.from({ length: LIMITS.openMax }, () => other('running', []));
    const { control, calls } = controlWith({ kind: { isLocal: true }, others });
    await control.start({ kind: KIND.name, input: '', acceptLosses: [] }, KIM);
    expect(calls).toEqual(['create']);
  });

  test.each([
    ['with a long input', { input: 'a'.repeat(LIMITS.inputCharactersMax) }, {}, 'has at most'],
    ['on another node than its own', {}, { kind: { runsOn: () => 'b' } }, 'must start on its own node'],
    ['with a signature if it is local', { signature: { id: '1' } }, { kind: { isLocal: true } }, 'takes no signature'],
    ['without the admin that it needs', {}, { kind: { needsAdmin: true }, isAdmin: false }, 'needs an admin'],
    ['beside one with its lock', {}, { others: [other('running', ['disk'])] }, 'another is under way'],
    [
      'beyond the limit',
      {},
      { others: Array.from({ length: LIMITS.openMax }, () => other('running', [])) },
      'the limit',
    ],
  ])('does not start %s', async (_, start, situation, message) => {
    const { control, calls } = controlWith(situation);
    await expect(control.start({ kind: KIND.name, input: '', acceptLosses: [], ...start }, KIM)).rejects.toThrow(
      message,
    );
    expect(calls).toEqual([]);
  });

  test.each(['done', 'cancelled'])('that is %s is not resumed', async (state) => {
    const { control, calls } = controlWith({ others: [other(state, [])] });
    await expect(control.resume('other')).rejects.toThrow('another has ended');
    expect(calls).toEqual([]);
  });
});

describe('an unsigned operation', () => {
  function mandateOf({ by = KIM, revocation, isAdmin = true }) {
    const operations = [{ kind: { ...KIND, needsAdmin: true } }];
    const features = [{ name: 'test', operationKinds: async () => ({ operations }) }];
    const authority = { revocationOf: () => revocation, actsAsAdmin: () => isAdmin };
    const intent = { kind: KIND.name, input: '""', acceptLosses: [] };
    return new Mandates({ features, members, authority }, stub()).of({
      id: '1',
      intent,
      own: { intent, by, index: 1 },
    });
  }

  test('acts as its author', async () => {
    expect((await mandateOf({})).principal).toBe(KIM);
  });

  test.each([
    ['its author is revoked', { revocation: 'kim is no longer an operator' }, 'no longer an operator'],
    ['its author is no admin any more', { isAdmin: false }, 'no longer an admin'],
    ['its parent has ended', { by: { ...KIM, operation: { id: '0' } } }, 'no longer runs'],
  ])('does not act once %s', async (_, situation, message) => {
    await expect(mandateOf(situation)).rejects.toThrow(message);
  });
});

test.each([
  ['an admin', 'admin', 'input', 'kim'],
  ['an admin, for another input', 'admin', 'other', expect.stringContaining('is not what was signed')],
  ['a user', 'user', 'input', expect.stringContaining('is no longer an admin')],
])('the signer of an operation that was signed by %s', async (_, role, input, expected) => {
  const ticket = { mesh: 'mesh', id: '1', created: 1 };
  const { signKey } = identityOf('kim');
  const signer = { publicKey: signKey.publicKey, sign: async (message) => crypto.sign(signKey, message) };
  const signature = await signOperation(signer, ticket, { kind: KIND.name, input: 'input', acceptLosses: [] });
  const intent = { kind: KIND.name, input: JSON.stringify(input), acceptLosses: [], signature };
  const mandates = new Mandates(
    { members, node: { credentials: { operator: () => ({ name: 'kim', role }) } } },
    stub(),
  );
  expect(await Promise.try(() => mandates.signerOf(intent, ticket).name).catch(String)).toEqual(expected);
});

describe('the records', () => {
  function recordsWith(calls) {
    const keys = stub({ cached: () => keys, local: { list: () => ({ entries: [] }) } });
    const state = { file: () => stub({ readJson: () => ({}) }) };
    return new Records({ members, state, store: stub({ at: () => keys }, calls) });
  }

  test('refuse a change of a local operation that has changed meanwhile', async () => {
    const records = recordsWith([]);
    records.keep('1', { local: { progress: { state: 'running' }, revision: 1 } });
    const seen = records.get('1');
    await records.update(seen, { state: 'cancelled' });
    expect(await records.update(seen, { state: 'done' })).toBeUndefined();
    expect(records.get('1').progress.state).toBe('cancelled');
  });

  test('write nothing to the store if there is nothing to prune', async () => {
    const calls = [];
    await recordsWith(calls).prune();
    expect(calls).toEqual([]);
  });

  test.each([true, false])('are pruned only by a member that may start work: %s', async (work) => {
    const calls = [];
    const records = stub({ list: () => [], ownIds: () => [] }, calls);
    await new Runner({ records, platform: { members: { self: () => ({ access: { rights: { work } } }) } } }).review();
    expect(calls).toEqual(work ? ['prune'] : []);
  });
});

test.each([
  ['a voter', 'admission', true, { work: true }, ['b']],
  ['no other member', 'admission', false, { work: true }, []],
  ['no quarantined voter', 'admission', true, { work: false }, []],
  ['no voter that the strict policy keeps from secrets', 'strict', true, { work: true }, []],
])('private data is copied to %s', (_, policy, voter, rights, expected) => {
  const online = () => [{ aid: 'b', voter, access: { rights } }];
  expect(possibleStandbys({ members: { online }, node: { policy: () => ({ rights: policy }) } })).toEqual(expected);
});

test.each([
  [true, 'admin'],
  [false, 'user'],
])('a member that the progress names calls for an operation with standbys only as a voter: %s', async (voter, role) => {
  const kind = { runsOn: () => 'a', privateDigest: () => 'aa', permits: () => true };
  const platform = {
    members: { ...members, get: () => ({ voter }) },
    authority: { ofPeer: () => ({ role: 'user' }) },
  };
  const mandates = new Mandates(platform, { get: () => ({ progress: { state: 'running', node: 'b' } }) });
  mandates.signed = async () => ({ steps: { kind }, principal: KIM });
  expect((await mandates.admit({ node: 'b', operation: { id: '1' } }, { input: {} }, false)).role).toBe(role);
});

test('private data is stored only up to the limit, which counts bytes', async () => {
  // Data of the real limit's size would take 800 MB of memory.
  using _limit = vi.spyOn(LIMITS, 'privateBytesMax', 'get').mockReturnValue('"1234"'.length);
  const calls = [];
  const platform = { use: async () => stub(), state: { file: () => stub({}, calls) } };
  await expect(keepPrivate(platform, '1', '123é')).rejects.toThrow('has at most 6 bytes');
  expect(calls).toEqual([]);
  await keepPrivate(platform, '1', '1234');
  expect(calls).toEqual(['writeJson']);
});

test('a standby stops reading an upload beyond the limit, and stores nothing', async () => {
  const calls = [];
  async function* upload() {
    yield Buffer.alloc(LIMITS.standbyBytesMax);
    yield Buffer.alloc(1);
    calls.push('read beyond the limit');
  }
  await expect(standBy(stub({}, calls), upload())).rejects.toThrow('a standby takes at most');
  expect(calls).toEqual([]);
});
