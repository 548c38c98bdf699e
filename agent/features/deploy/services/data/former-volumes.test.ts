import { expect, test } from 'vitest';
import { Fault } from '#core/errors/fault.ts';
import { FormerVolumes } from './former-volumes.ts';

const fails = (code, text) => () => Promise.reject(new Fault(code, text));

test.each([
  ['a voter knows its board', 'spare', async () => 'old', 'holder'],
  ['it has the host name of the holder', 'attic-abcd', async () => null, 'holder'],
  ['a voter does not answer', 'spare', fails('RN-MESH-023', 'no answer'), 'quorum'],
  ['it is another machine', 'attic-2', async () => null, undefined],
])("the wait of a new node for an offline node's volumes if %s", async (_, name, call, reason) => {
  const members = {
    self: () => ({ aid: 'new', name, fingerprint: 'ABCD-EFGH' }),
    online: () => [{ aid: 'voter', voter: true }],
    get: () => ({ name: 'attic' }),
  };
  const wait = await new FormerVolumes({ members, rpc: { call } }).waitOf(
    'meter',
    new Map([['meter@attic', { holder: 'old' }]]),
  );
  expect(wait?.reason).toBe(reason);
});
