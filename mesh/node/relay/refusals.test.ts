import { describe, expect, test } from 'vitest';
import { createRng } from '#core/random/random.ts';
import { addressText } from '#mesh/membership/address-policy.ts';
import { DialPlan } from '#mesh/membership/dial-plan.ts';
import { Signal } from '#mesh/node/state/signal.ts';
import { bytesFor } from '#test/kit/identities.ts';
import { TestLedger } from '#test/kit/ledgers.ts';
import { WALL } from '#test/kit/meshes.ts';
import { nodeWith, peerOf } from '#test/kit/node-context.ts';
import { stub } from '#test/kit/stub.ts';
import { DeviceReports } from './device-reports.ts';
import { EntryPoints } from './entry-points.ts';
import { JoinForwarder } from './join-forwarder.ts';
import { RELAY_LIMITS as LIMITS } from './limits.ts';
import { RelayDialer } from './relay-dialer.ts';

const linked = { session: { state: 'open' }, via: null, isRemote: false };
const [ada, bob, cy] = ['ada', 'bob', 'cy'].map((name) => peerOf(name, linked));
const device = peerOf('dee', { isRemote: true });
const tokenId = bytesFor('token', 8);

/** `ada` is the only voter, and has made an invitation. */
const log = new TestLedger(['ada'], 2);
for (const name of ['bob', 'cy', 'dee']) log.admit(name);
log.decide({
  kind: 'token',
  tokenId,
  expiresAt: WALL + 60_000,
  uses: 1,
  role: 'member',
  label: null,
  hardware: null,
  by: ada.aid,
});

/** The context of `self`, a node at the main site that knows `peers`. */
function localNode(self, peers, { ledger = log.ledger, mesh = {}, node = {} } = {}) {
  const now = { mono: 0, wall: WALL };
  const after = (delayMs, from = now.mono) => from + delayMs;
  const byIdentity = new Map(peers.map((peer) => [peer.text, peer]));
  return nodeWith(ledger, { mesh, node: { self, peers: byIdentity, isRemote: false, now, after, ...node } });
}

describe('a member without a vote', () => {
  function forwarderWith(peers) {
    const { node, deps } = localNode(bob, peers, { node: { contextOf: (session) => ({ session, local: null }) } });
    const circuits = stub({ open: () => ({}) });
    const forwarder = new JoinForwarder(node, deps({ circuits }));
    const session = { isCarried: false, tokenId, source: '10.0.0.9', remote: { host: '10.0.0.9', port: 1 } };
    return () => forwarder.verdictFor(session);
  }

  test("forwards an invited machine's second attempt, but not its first", () => {
    const attempt = forwarderWith([ada]);
    expect([attempt()?.kind, attempt()?.kind]).toEqual([undefined, 'hand-over']);
  });

  test('forwards no machine while it has no link to a voter', () => {
    const attempt = forwarderWith([cy]);
    expect([attempt(), attempt()]).toEqual([undefined, undefined]);
  });

  test('forwards only so many machines at once', () => {
    const attempt = forwarderWith([ada]);
    attempt();
    for (let count = 0; count < LIMITS.forwardedJoinsMax; count += 1) attempt().take(new Uint8Array(0));
    expect(attempt()).toBeUndefined();
  });
});

test.each([
  ['a voter', ada, [{ kind: 'attached', member: device.text, via: cy.text }]],
  ['a member without a vote', bob, []],
])("only a voter repeats a watcher's report of a remote device: %s", (_, self, expected) => {
  const { node, deps } = localNode(self, [cy, device]);
  const told = [];
  const circuits = { message: new Signal(), tell: (_peer, message) => told.push(message) };
  const reports = new DeviceReports(node, deps({ circuits, uplink: stub({ watches: () => false }) }));
  circuits.message.emit(cy, { kind: 'attached', member: device.text, via: cy.text });
  node.now.mono = reports.wakeAt;
  reports.tick();
  expect(reports.watchersOf(device.text)).toEqual([cy]);
  expect(told).toEqual(expected);
});

test.each([
  ['a member', log.ledger, false],
  ['a joining machine', null, true],
])('only a joining machine keeps dialling an entry point that failed: %s', (_, ledger, keepsDialling) => {
  const address = { host: '203.0.113.7', port: 1 };
  const key = addressText(address);
  const dials = new DialPlan(bob.text, createRng('dials'));
  dials.addHint(address, 0);
  const { node, deps } = localNode(bob, [], { ledger, node: { dials } });
  const dialFailed = new Signal();
  const members = { entryPoints: [address], lastWorking: [] };
  new EntryPoints(node, deps({ members, connections: { dialFailed } }), stub());
  dialFailed.emit({ kind: 'hint', key });
  expect(dials.hints.includes(key)).toBe(keepsDialling);
});

test.each([
  ['a member of a partial mesh', true, peerOf('cy'), false],
  ['a member of a full mesh', false, peerOf('cy'), true],
  ['a voter of a partial mesh', true, peerOf('ada'), true],
  ['a remote device of a partial mesh', true, device, true],
])('a relay waits only for addresses that will arrive: %s without an address', (_, isPartial, peer, seeksRelay) => {
  const unlinked = { via: null, isRemote: false, capabilities: null, ...peer };
  const dials = stub({ wants: () => true, addressesOf: () => [] });
  const { node, deps } = localNode(bob, [unlinked], { mesh: { isPartial }, node: { dials } });
  const dialer = new RelayDialer(node, deps({ presence: stub({ livenessOf: () => 'up' }) }), { mayDial: () => true });
  dialer.tick();
  expect(dialer.wakeAt !== Infinity).toBe(seeksRelay);
});
