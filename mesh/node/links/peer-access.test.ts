import { expect, test } from 'vitest';
import { TestLedger } from '#test/kit/ledgers.ts';
import { nodeWith, peerOf } from '#test/kit/node-context.ts';
import { PeerAccess } from './peer-access.ts';

const log = new TestLedger(['ada'], 2);
log.admit('bob');
log.admit('cy', { role: 'observer' });

test.each([
  ['bob', 'work', null],
  ['cy', 'read', null],
  ['cy', 'work', expect.stringContaining('cy may not start work on other members')],
  ['eve', 'member', expect.stringContaining('is not a member')],
])('the refusal for %s to %s', (name, access, refusal) => {
  const { node } = nodeWith(log.ledger, { node: { options: {} } });
  const peer = peerOf(name, { restriction: null, trust: { level: 0, suspension: null } });
  expect(new PeerAccess(node).accessRefusal(peer, access)).toEqual(refusal);
});
