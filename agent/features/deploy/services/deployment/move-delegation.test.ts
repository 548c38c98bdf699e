import { expect, test } from 'vitest';
import { Delegations } from '../records/delegations.ts';
import { isMove, writesToMove } from './move-delegation.ts';

const APPROVERS = ['laptop', 'a', 'b'];
const GIVEN = { node: 'laptop', witnesses: ['a', 'b'], pushed: [], isActive: true };

function partsWith(given, removed = [], voters = APPROVERS) {
  const store = { at: () => ({ local: { list: () => ({ entries: [{ key: '0', created: 2, value: given }] }) } }) };
  const members = {
    list: () => voters.map((aid) => ({ aid, voter: true })),
    get: (aid) => ({ voter: voters.includes(aid) }),
  };
  const credentials = {
    approvers: () => APPROVERS.filter((aid) => !removed.includes(aid)),
    removal: (aid) => (removed.includes(aid) ? 'forget' : undefined),
  };
  const delegations = new Delegations(store, { definitions: { local: new Map() } });
  return { platform: { members, node: { credentials } }, permissions: { delegations } };
}

const requestOf = (value) => [
  { kind: 'put', key: 'services/approved/_updaters/shop/1', value },
  { kind: 'put', key: 'services/approved/_updaters/shop/0', value: { ...GIVEN, isActive: false } },
];
const MOVED = { ...GIVEN, node: 'a', witnesses: ['b', 'laptop'] };

test('a voter may take over the updates, with all other voters as witnesses', () => {
  expect(isMove(partsWith(GIVEN), requestOf(MOVED), 'a')).toBe(true);
});

test.each([
  ['drops the witnesses', requestOf({ ...MOVED, witnesses: [] }), 'a'],
  ['widens the approval', requestOf({ ...MOVED, followsCatalog: true }), 'a'],
  ['names another node', requestOf(MOVED), 'b'],
  [
    'comes from a node without a vote',
    requestOf({ ...GIVEN, node: 'worker', witnesses: ['a', 'b', 'laptop'] }),
    'worker',
  ],
  ['writes a further key', [...requestOf(MOVED), { kind: 'delete', key: 'sentinel/approved/mode' }], 'a'],
  ['writes nothing', [], 'laptop'],
])('a request is no move if it %s', (_, writes, by) => {
  expect(isMove(partsWith(GIVEN), writes, by)).toBe(false);
});

test('a node that only the leader has made a voter becomes neither a witness nor the delegate', () => {
  const parts = partsWith(GIVEN, [], ['a', 'b', 'worker']);
  expect(isMove(parts, requestOf({ ...MOVED, witnesses: ['b', 'worker'] }), 'a')).toBe(false);
  expect(isMove(parts, requestOf(MOVED), 'a')).toBe(true);
  expect(writesToMove(parts, 'shop', 'worker')).toEqual([]);
});

test('an ended approval cannot be taken over', () => {
  expect(writesToMove(partsWith({ ...GIVEN, isActive: false }), 'shop', 'a')).toEqual([]);
});

test('the delegate renews its witnesses only after one was removed', () => {
  expect(writesToMove(partsWith(GIVEN), 'shop', 'laptop')).toEqual([]);
  expect(writesToMove(partsWith(GIVEN, ['b']), 'shop', 'laptop')[0].value.witnesses).toEqual(['a']);
});
