import { expect, test } from 'vitest';
import { encodeMutation } from './codec.ts';
import { LeaseTimers } from './lease-timers.ts';
import { STORE_LIMITS as LIMITS } from './limits.ts';
import { decodeStoreMessage, encodeStoreMessage } from './messages.ts';
import { StoreState } from './state.ts';
import { STORE_ERRORS } from './types.ts';

const APPROVED = { id: 'ada', trusted: true, voter: true, approved: true };
const put = (key, more = {}) => ({ kind: 'put', key, value: new Uint8Array(1), ...more });
const rule = (prefix, writers = 'voters') => ({ kind: 'rule', prefix, writers, quotaBytes: null });
const many = (length, make) => Array.from({ length }, (_, at) => make(`${at}/`));
const largest = (key) => put(key, { value: new Uint8Array(LIMITS.valueBytesMax) });

test.each([
  ['too many writes', many(LIMITS.itemsMax + 1, put), `${LIMITS.itemsMax + 1} writes`],
  ['too many bytes of values', many(2, largest), `the transaction has ${2 * LIMITS.valueBytesMax} bytes`],
  ['two times to live', [put('a', { ttlMs: 60_000 }), put('b', { ttlMs: 90_000 })], 'one time to live'],
  ['a time to live and a lease', [put('a', { ttlMs: 60_000, lease: 1 })], 'one time to live'],
  ['unknown writers', [rule('a/', 'anyone')], 'writers must be one of'],
])('a transaction with %s is refused before it is sent', (_, writes, text) => {
  expect(encodeMutation({ kind: 'transaction', writes })).toMatchObject({ text: expect.stringContaining(text) });
});

test('the store refuses a rule beyond its limit', () => {
  const state = new StoreState();
  const write = (writes) => state.apply(encodeMutation({ kind: 'transaction', writes }), APPROVED);
  expect(write(many(LIMITS.rulesMax, (prefix) => rule(prefix)))).toMatchObject({ succeeded: true });
  expect(write([rule('more/')])).toMatchObject({ code: STORE_ERRORS.quota });
});

test('the store refuses a lease beyond its limit', () => {
  const state = new StoreState();
  const grant = encodeMutation({ kind: 'grant', ttlMs: 60_000 });
  expect(many(LIMITS.leasesMax, () => state.apply(grant, APPROVED)).at(-1)).toMatchObject({ succeeded: true });
  expect(state.apply(grant, APPROVED)).toMatchObject({ code: STORE_ERRORS.quota });
});

test('a lease is renewed only by its holder, and not once it has expired', () => {
  const state = new StoreState();
  const { revision: id } = state.apply(encodeMutation({ kind: 'grant', ttlMs: 60_000 }), APPROVED);
  const timers = new LeaseTimers(state, 1);
  expect([timers.renew(id, 'bob', 0), timers.renew(id, 'ada', 0)]).toEqual([false, true]);
  expect(timers.takeDue(60_000, 1_000)).toEqual([id]);
  expect(timers.renew(id, 'ada', 60_000)).toBe(false);
});

test('the refusal of a write reaches its sender', () => {
  const message = { kind: 'write-refused', nonce: 1, forbidden: true, reason: 'only voters' };
  expect(decodeStoreMessage(encodeStoreMessage(message))).toEqual(message);
});
