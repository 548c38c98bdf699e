import { expect, test } from 'vitest';
import { checkRights, protectImport } from './rights.ts';

const admin = { kind: 'operator', name: 'admin', role: 'admin' };
const member = { kind: 'node', name: 'attic', node: 'attic', role: 'local' };

/** The service `db` has the volume `data`, and is not protected. */
function setUp() {
  const stored = new Map();
  const isAdmin = (principal) => principal === admin;
  const entries = [{ key: 'db', value: { volumes: { data: 'replicated' } }, revision: 1 }];
  return {
    platform: {
      authority: { isAdmin, actsAsAdmin: isAdmin },
      store: { raw: { local: stored, put: async (key, value) => stored.set(key, value) } },
    },
    sets: { local: { list: () => ({ entries }) } },
  };
}

test.each(['db/data', 'db', 'data'])("after an admin's import, a member may not export %s", async (reference) => {
  const parts = setUp();
  await protectImport(parts, 'db/data', admin);
  expect(() => checkRights(parts, reference, member, 'export')).toThrow('db is protected');
  expect(() => checkRights(parts, reference, admin, 'export')).not.toThrow();
});

test("a member's import does not protect the service", async () => {
  const parts = setUp();
  await protectImport(parts, 'db/data', member);
  expect(() => checkRights(parts, 'db/data', member, 'export')).not.toThrow();
});
