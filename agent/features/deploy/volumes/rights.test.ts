import { expect, test } from 'vitest';
import { Fault } from '#core/errors/fault.ts';
import { pack } from '#agent/platform/codec/payload.ts';
import { Policy } from '#agent/platform/policy/policy.ts';
import { protectImport, touchesOf } from './rights.ts';
import { keepUndoPoint } from './undo/undo-points.ts';
import { isProtected } from '#agent/platform/definitions/protected-services.ts';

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

function checkExport(parts, volume, by) {
  const facts = {
    ...parts.platform.authority,
    isPermitted: () => false,
    isProtected: (app) => isProtected(parts.platform, app),
  };
  new Policy(facts).check(by, touchesOf(parts)['volumes.export']({ volume }, { principal: by }));
}

test.each(['db/data', 'db', 'data'])("after an admin's import, a member may not export %s", async (reference) => {
  const parts = setUp();
  await protectImport(parts, 'db/data', admin);
  expect(() => checkExport(parts, reference, member)).toThrow('db is protected');
  expect(() => checkExport(parts, reference, admin)).not.toThrow();
});

test('only the member that moves an app in needs no rights to claim its folders, and only until the move ends', () => {
  const parts = setUp();
  const define = (value) =>
    parts.platform.store.raw.local.set('services/trusted/definitions/db', { value: pack(value) });
  const touches = (principal) => touchesOf(parts)['volumes.claim-folders']({ service: 'db' }, { principal });
  define({ movingIn: { by: member.name, node: member.node } });
  expect(touches(member)).toEqual([]);
  expect(touches({ ...member, node: 'shed' })).not.toEqual([]);
  define({});
  expect(touches(member)).not.toEqual([]);
});

test('a member exports no volume of a service before this node knows who deployed it', () => {
  const parts = setUp();
  parts.platform.store.raw.local.set('services/trusted/histories/db', { value: pack([]) });
  expect(() => checkExport(parts, 'db/data', member)).toThrow('while this node starts its services');
  expect(() => checkExport(parts, 'db/data', admin)).not.toThrow();
});

test("a member's import does not protect the service", async () => {
  const parts = setUp();
  await protectImport(parts, 'db/data', member);
  expect(() => checkExport(parts, 'db/data', member)).not.toThrow();
});

test.each([
  ['the holder has no quorum', 'attic', 'replicated', 'RN-STORE-005', 'passes'],
  ['the volumes are local', 'shed', 'local', 'RN-MESH-020', 'passes'],
  ['another node has no quorum', 'shed', 'replicated', 'RN-STORE-005', 'cannot be kept'],
  ['the holder fails otherwise', 'attic', 'replicated', 'RN-MESH-020', 'cannot be kept'],
])("a member's command without an undo point, if %s", async (_case, holder, data, code, expected) => {
  const parts = {
    platform: { authority: { isLoneMember: () => true }, members: { self: () => ({ aid: 'attic' }) } },
    sets: {
      local: { get: () => ({ value: { holder, volumes: { data } } }) },
      get: () => Promise.reject(new Fault(code, 'failed')),
    },
  };
  expect(await keepUndoPoint(parts, 'db', member, 'data').then(() => 'passes', String)).toContain(expected);
});
