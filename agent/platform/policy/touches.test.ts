import { expect, test } from 'vitest';
import { refusalOf, touchOf } from './touches.ts';

const facts = {
  actsAsAdmin: ({ name, isManager }) => name === 'ada' || isManager === true,
  isProtected: (app) => app === 'vault' || app === 'reserved',
  hasAdminKey: ({ key }) => key === 'admin',
  isPermitted: () => false,
  isReserved: (app) => app === 'reserved',
  findNode: (name) => ({ aid: `id-${name}`, name }),
};
const CALLERS = {
  agent: { kind: 'agent', name: 'backups', role: 'local', node: 'id-shed' },
  admin: { kind: 'operator', name: 'ada', role: 'admin', node: 'id-shed' },
  manager: { kind: 'operator', name: 'phone', role: 'admin', isManager: true, node: 'id-shed' },
  member: { kind: 'node', name: 'shed', role: 'local', node: 'id-shed' },
  // Whatever comes through the only voter acts as an admin.
  viewer: { kind: 'operator', name: 'ada', role: 'viewer', node: 'id-shed' },
};

test.each([
  [{ kind: 'app', name: 'wiki' }, 'agent admin manager member'],
  [{ kind: 'app', name: 'vault' }, 'agent admin manager'],
  [{ kind: 'app', name: 'wiki', isProtected: true }, 'agent admin manager'],
  [{ kind: 'app', name: 'reserved' }, 'agent admin'],
  [{ kind: 'app', name: 'reserved', orApproval: true }, 'agent admin member'],
  [{ kind: 'node', node: 'shed' }, 'agent admin manager member'],
  [{ kind: 'node', node: 'attic' }, 'agent admin manager'],
  [{ kind: 'admin' }, 'agent admin manager'],
  [{ kind: 'admin', excludesManagers: true }, 'agent admin'],
])('%o is open to: %s', (touch, expected) => {
  const allowed = Object.keys(CALLERS).filter((who) => refusalOf(CALLERS[who], touch, facts) === undefined);
  expect(allowed.join(' ')).toBe(expected);
});

test('a rule takes its subject from the input', () => {
  const action = 'stop it';
  const touch = (rule, input = {}) => touchOf(rule, input, 'self');
  expect(touch({ app: 'name', action }, { name: 'wiki' })).toEqual({ kind: 'app', name: 'wiki', action });
  expect(touch({ app: 'name', action, orApproval: true })).toMatchObject({ orApproval: true });
  expect(touch({ node: 'on', action }, { on: 'attic' })).toEqual({ kind: 'node', node: 'attic', action });
  for (const rule of [{ node: 'on', action }, { ownNode: action }])
    expect(touch(rule)).toEqual({ kind: 'node', node: 'self', action });
  expect(touch({ admin: action })).toEqual({ kind: 'admin', action });
});

test.each([
  ['a role', { kind: 'role', reason: 'it reboots' }, { role: 'local' }, { name: 'ada', role: 'user' }],
  ["an admin's key", { kind: 'admin', action: 'x', needs: 'key' }, { key: 'admin' }, { name: 'ada' }],
  ["an admin's role", { kind: 'admin', action: 'x', needs: 'role' }, { name: 'ada' }, { name: 'ada', role: 'user' }],
  ['a person', { kind: 'admin', action: 'x', excludesAgents: true }, { name: 'ada' }, { kind: 'agent' }],
  ['one operator', { kind: 'operator', name: 'kim', refusal: 'x' }, { name: 'kim', key: 'k' }, { name: 'kim' }],
])('a touch can require %s', (_what, touch, permitted, refused) => {
  const caller = { kind: 'node', name: 'shed', node: 'rn1shed', role: 'admin' };
  expect(refusalOf({ ...caller, ...permitted }, touch, facts)).toBeUndefined();
  expect(refusalOf({ ...caller, ...refused }, touch, facts)?.code).toBe('RN-MESH-131');
});

test.each([
  [{ kind: 'app', name: 'vault', action: 'move its volumes' }, 'move the volumes of vault'],
  [{ kind: 'app', name: 'vault', action: 'start a copy of it' }, 'start a copy of vault'],
  [{ kind: 'app', name: 'vault', action: 'look' }, 'look in vault'],
  [{ kind: 'node', node: 'attic', action: 'override the holds' }, 'override the holds of attic'],
  [{ kind: 'admin', action: 'recover volumes' }, 'recover volumes'],
  [{ kind: 'admin', action: 'permit a run', needs: 'key' }, undefined],
  [{ kind: 'admin', action: 'set the time', excludesPermits: true }, undefined],
])('a permit for %j gives the right to %s', (touch, action) => {
  expect(refusalOf(CALLERS.member, touch, facts)?.lacking?.rights[0].action).toBe(action);
  const permitted = { ...facts, isPermitted: () => true };
  expect(refusalOf(CALLERS.member, touch, permitted) === undefined).toBe(action !== undefined);
});
