import { expect, test } from 'vitest';
import { encodeMutation } from './codec.ts';
import { STORE_LIMITS as LIMITS } from './limits.ts';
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
