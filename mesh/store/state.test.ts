import { describe, expect, test } from 'vitest';
import { hex, textOf, utf8 } from '#core/bytes/bytes.ts';
import { createRng } from '#core/random/random.ts';
import { crypto } from '#test/kit/identities.ts';
import { applyApproved, approvalWords, approvedOutcome, stagedKey } from './approved.ts';
import { decodeStoreEntry, encodeMutation, encodeStoreEntry } from './codec.ts';
import { STORE_LIMITS } from './limits.ts';
import { decodeStoreMessage, encodeStoreMessage } from './messages.ts';
import { decodeStore, encodeStore } from './snapshot.ts';
import { StoreState } from './state.ts';
import { type Check, type Mutation, STORE_ERRORS, type Write } from './types.ts';

const ADA = { id: 'ada', trusted: false, voter: false, approved: false };
const APPROVED = { ...ADA, approved: true };
const put = (key: string, value = 'x', lease = 0): Write => ({ kind: 'put', key, value: utf8(value), lease });
const encoded = (mutation: Mutation) => encodeMutation(mutation) as Uint8Array;
const tx = (writes: Write[], checks: Check[] = []) => encoded({ kind: 'transaction', checks, writes });
const keys = (state: StoreState, prefix = '') => state.list(prefix).map(({ key }) => key);
const member = () => ({ voter: false });

describe('transactions', () => {
  test('apply under one revision, and only if every check holds', () => {
    const state = new StoreState();
    const absent: Check = { kind: 'revision', key: 'a', equals: 0 };
    expect(state.apply(tx([put('a'), put('b')], [absent]), ADA)).toEqual({ succeeded: true, revision: 1, deleted: 0 });
    expect(state.apply(tx([put('c')], [absent]), ADA)).toEqual({ succeeded: false, revision: 1, deleted: 0 });
    expect(
      state.apply(tx([put('a', 'y'), { kind: 'delete', key: 'b' }], [{ ...absent, equals: 1 }]), ADA),
    ).toMatchObject({ revision: 2, deleted: 1 });
    expect(state.list('')).toEqual([{ key: 'a', value: utf8('y'), revision: 2, created: 1, lease: 0 }]);
  });

  test.each([
    [put(''), STORE_ERRORS.invalid],
    [put('a\nb'), STORE_ERRORS.invalid],
    [put('\ud800'), STORE_ERRORS.invalid],
    [put('a', 'x', -1), STORE_ERRORS.invalid],
    [put('ü'.repeat(257)), STORE_ERRORS.tooLarge],
    [put('a', 'x'.repeat(65_537)), STORE_ERRORS.tooLarge],
  ])('invalid write %# is refused before it is sent', (write, code) => {
    expect(encodeMutation({ kind: 'transaction', writes: [write] })).toMatchObject({ code });
  });

  test('a resent batch applies once', () => {
    const state = new StoreState();
    const batch = { author: 'ada', trusted: false, sequence: 1, nonce: 7, mutations: [tx([put('a')])] };
    state.applyEntry({ expired: [], batches: [batch, batch] }, member);
    const restored = decodeStore(encodeStore(state))!;
    restored.applyEntry({ expired: [], batches: [batch] }, member);
    expect([state.revision, restored.revision]).toEqual([1, 1]);
  });

  test('random writes agree with a plain map, across snapshots', () => {
    const rng = createRng('store');
    const state = new StoreState();
    const model = new Map<string, string>();
    let restored = new StoreState();
    for (let step = 0; step < 6_000; step += 1) {
      const key = `ü/${Math.floor(rng.next() * 4_000)}`;
      const write: Write = rng.next() < 0.85 ? put(key, String(step)) : { kind: 'delete-prefix', prefix: key };
      if (write.kind === 'put') model.set(key, String(step));
      else for (const other of model.keys()) if (other.startsWith(key)) model.delete(other);
      for (const each of [state, restored]) each.apply(tx([write]), ADA);
      if (step % 1_000 === 0) restored = decodeStore(encodeStore(restored))!;
    }
    const sorted = [...model.keys()].sort();
    expect(sorted.length).toBeGreaterThan(1_024);
    expect(state.list('').map(({ key, value }) => [key, textOf(value)])).toEqual(
      sorted.map((key) => [key, model.get(key)]),
    );
    expect(state.list('ü/', sorted[99], 600).map(({ key }) => key)).toEqual(sorted.slice(100, 700));
    expect([hex(encodeStore(restored)), restored.bytes]).toEqual([hex(encodeStore(state)), state.bytes]);
  });
});

describe('rules', () => {
  test.each([
    ['app/approved/x', { voter: true, trusted: true }, { approved: true }],
    ['app/voters/x', { trusted: true }, { voter: true }],
    ['app/trusted/x', {}, { trusted: true }],
    ['app/nodes/adam/x', { voter: true }, { id: 'adam' }],
  ])('%s is protected without any setup', (key, refused, allowed) => {
    const state = new StoreState();
    expect(state.apply(tx([put('app/free'), put(key)]), { ...ADA, ...refused })).toMatchObject({
      code: STORE_ERRORS.forbidden,
    });
    expect(state.apply(tx([put(key)]), { ...ADA, ...allowed })).toMatchObject({ succeeded: true });
    expect(state.apply(tx([{ kind: 'delete-prefix', prefix: 'a' }]), { ...ADA, ...refused })).toMatchObject({
      code: STORE_ERRORS.forbidden,
    });
    expect(keys(state)).toEqual([key]);
  });

  test('a full quota refuses growth and allows shrinking', () => {
    const state = new StoreState();
    state.apply(tx([put('app/q/a', 'x'.repeat(100))]), ADA);
    const rule = tx([{ kind: 'rule', prefix: 'app/q/', writers: 'members', quotaBytes: 50 }]);
    expect(state.apply(rule, ADA)).toMatchObject({ code: STORE_ERRORS.forbidden });
    state.apply(rule, APPROVED);
    expect(state.apply(tx([put('app/b'), put('app/q/b')]), ADA)).toEqual({
      code: STORE_ERRORS.quota,
      text: 'the prefix "app/q/" uses 139 of 50 bytes, and this write needs 40 more',
    });
    expect(state.apply(tx([put('app/q/a', 'x'.repeat(99))]), ADA)).toMatchObject({ succeeded: true });
    expect(keys(state)).toEqual(['app/q/a']);
  });

  test('one namespace cannot fill the store, and history stays bounded', () => {
    const state = new StoreState();
    const value = 'x'.repeat(65_000);
    for (const space of ['one/', 'two/'])
      for (let index = 0; index < 140; index += 1) state.apply(tx([put(`${space}${index}`, value)]), ADA);
    expect([keys(state, 'one/').length, keys(state, 'two/').length]).toEqual([128, 65]);
    expect(encodeStore(state).length).toBeLessThan(STORE_LIMITS.totalBytesMax);
    state.applyEntry({ expired: [], batches: [] }, member);
    expect(state.history.after(0, '')).toBeUndefined();
    expect(state.history.after(state.history.floor, '')).toHaveLength(state.revision - state.history.floor);
  });

  test('an approval covers exactly the staged transaction and its summary, once', () => {
    const state = new StoreState();
    const stage = (value: Uint8Array) => state.apply(tx([{ kind: 'put', key: stagedKey('1'), value }]), ADA);
    const wanted = tx([put('app/approved/a', 'good')]);
    const words = approvalWords(crypto, '1', wanted);
    stage(tx([put('app/approved/a', 'other')]));
    applyApproved(crypto, state, words);
    stage(wanted);
    applyApproved(crypto, state, words.with(0, 'put app/harmless'));
    expect(keys(state, 'app/')).toEqual([]);
    for (const _ of [1, 2]) applyApproved(crypto, state, words);
    expect(approvedOutcome(state, '1')).toEqual({
      succeeded: true,
      revision: state.get('app/approved/a')!.created,
      deleted: 0,
    });
  });
});

test('the end of a lease deletes its keys and fences its holder', () => {
  let state = new StoreState();
  state.apply(encoded({ kind: 'grant', ttlMs: 5_000 }), ADA);
  state.apply(tx([put('lock', 'x', 1), put('kept', 'x', 1)]), ADA);
  state.apply(tx([put('kept')]), ADA);
  state = decodeStore(encodeStore(state))!;
  expect(state.apply(encoded({ kind: 'revoke', lease: 1 }), { ...ADA, id: 'bob' })).toMatchObject({
    code: STORE_ERRORS.forbidden,
  });
  state.applyEntry({ expired: [1], batches: [] }, member);
  expect(state.history.after(3, '')).toMatchObject([
    { key: 'lock', revision: 4, entry: null, previous: { key: 'lock' }, writer: '' },
  ]);
  expect(state.apply(tx([put('a')], [{ kind: 'lease', lease: 1 }]), ADA)).toMatchObject({ succeeded: false });
  expect(state.apply(tx([put('a', 'x', 1)]), ADA)).toMatchObject({ code: STORE_ERRORS.leaseEnded });
  expect(keys(state)).toEqual(['kept']);
});

test('rewriting an expiring key replaces its lease', () => {
  const state = new StoreState();
  for (const _ of [1, 2, 3]) state.apply(tx([{ kind: 'put', key: 'a', value: utf8('x'), ttlMs: 5_000 }]), ADA);
  expect([...state.leases.keys()]).toEqual([3]);
  state.applyEntry({ expired: [1, 2], batches: [] }, member);
  expect(keys(state)).toEqual(['a']);
  state.apply(tx([put('a')]), ADA);
  expect(state.leases.size).toBe(0);
});

describe('formats', () => {
  const batch = {
    sequence: 1,
    nonce: 7,
    mutations: [encoded({ kind: 'grant', ttlMs: 1_000 }), tx([put('a', 'x', 1)], [{ kind: 'lease', lease: 1 }])],
  };
  const entry = encodeStoreEntry({ expired: [9], batches: [{ author: 'ada', trusted: true, ...batch }] });

  test('stored bytes do not change', () => {
    const state = new StoreState();
    state.applyEntry(decodeStoreEntry(entry)!, member);
    expect(hex(entry)).toBe('910991a3616461c3010792c40401cd03e8c40c009102019100a161c4017801');
    expect(hex(encodeStore(state))).toBe('01029091a361646101cd03e891a36164610107a161c40178020201');
  });

  test('damaged input is refused or decodes to what was sent', () => {
    const rng = createRng('damage');
    const damage = (bytes: Uint8Array) =>
      bytes.with(Math.floor(rng.next() * bytes.length), Math.floor(rng.next() * 256));
    for (let round = 0; round < 2_000; round += 1) {
      const state = new StoreState();
      const bytes = damage(encodeStoreMessage({ kind: 'write', batch }));
      const message = decodeStoreMessage(bytes);
      expect(message === undefined || hex(encodeStoreMessage(message)) === hex(bytes)).toBe(true);
      state.applyEntry(decodeStoreEntry(damage(entry)) ?? { expired: [], batches: [] }, member);
      expect(decodeStore(encodeStore(state))?.revision).toBe(state.revision);
    }
  });
});
