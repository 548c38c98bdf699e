import { expect, test } from 'vitest';
import { onlyChangesAuthors } from './adoption.ts';

const lost = { key: 'aa' };
const kim = { key: 'bb' };
/** By key: value and revision. */
const STORE = {
  'services/approved/wiki/v2': [true, 7],
  'services/approved/_scopes/wiki/v2': [{ replicas: 1, author: lost }, 7],
  'services/trusted/active-approvals/wiki/v2': [true, 7],
  'services/approved/wiki/v1': [true, 5],
  'services/approved/notes/v1': [true, 7],
  'alerts/trusted/settings': [{ receivers: ['mine'], author: lost }, 9],
  'alerts/approved/secrets': [['hook to mine'], 9],
};
const put = (key, value) => ({ kind: 'put', key, value });
const wiki = [
  put('services/trusted/definitions/wiki', {}),
  put('services/approved/wiki/v2', true),
  put('services/approved/_scopes/wiki/v2', { replicas: 1, author: kim }),
  put('services/trusted/active-approvals/wiki/v2', true),
];
const alerts = (receivers) => [
  put('alerts/trusted/settings', { receivers, author: kim }),
  put('alerts/approved/secrets', ['hook to mine']),
];
const judge = (writes, changes = {}) => {
  const store = { ...STORE, ...changes };
  return onlyChangesAuthors({ writes, stored: (key) => store[key]?.[0], revisionOf: (key) => store[key]?.[1] ?? 0 });
};

test('an approval in force passes to another author', () => {
  expect(judge([...wiki, { kind: 'delete', key: 'services/approved/wiki/v1' }])).toBe(true);
  expect(judge(alerts(['mine']))).toBe(true);
});

test.each([
  ['more replicas', [...wiki, put('services/approved/_scopes/wiki/v2', { replicas: 2, author: kim })]],
  ['no author', [...wiki, put('services/approved/_scopes/wiki/v2', { replicas: 1 })]],
  ['a version that was never approved', [put('services/approved/wiki/v3', true)]],
  ['an approval that was withdrawn', [put('services/approved/wiki/v1', true)]],
  ["the deletion of another app's approval", [...wiki, { kind: 'delete', key: 'services/approved/notes/v1' }]],
  ['the deletion of its scope', [wiki[1], { kind: 'delete', key: 'services/approved/_scopes/wiki/v2' }]],
  ['other receivers', alerts(['theirs'])],
  [
    'receivers that were changed after the approval',
    alerts(['theirs']),
    { 'alerts/trusted/settings': [{ receivers: ['theirs'], author: lost }, 11] },
  ],
])('%s is no adoption', (_, writes, changes) => {
  expect(judge(writes, changes)).toBe(false);
});
