import { expect, test } from 'vitest';
import { authorize } from './roles.ts';

const ROLES = ['viewer', 'user', 'admin', 'local'];

function mayCall(role, method) {
  try {
    authorize({ kind: 'operator', name: 'kim', role }, method);
    return true;
  } catch {
    return false;
  }
}

test.each([
  [{ role: 'viewer', risk: 'read' }, ROLES],
  [{ role: 'user', risk: 'low' }, ['user', 'admin', 'local']],
  [{ role: 'user', risk: 'high' }, ['admin', 'local']],
  [{ role: 'local', risk: 'high' }, ['local']],
])('a method with %o is for %j', (method, roles) => {
  expect(ROLES.filter((role) => mayCall(role, method))).toEqual(roles);
});
