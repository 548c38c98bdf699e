import { describe, expect, test } from 'vitest';
import { ADMISSION_LIMITS as LIMITS } from '#mesh/admission/limits.ts';
import { fingerprintOf } from '#mesh/hcth/identity-text.ts';
import { Signal } from '#mesh/node/state/signal.ts';
import { encodeMessage } from '#mesh/wire/codec/messages.ts';
import { bytesFor } from '#test/kit/identities.ts';
import { TestLedger } from '#test/kit/ledgers.ts';
import { nodeWith, peerOf } from '#test/kit/node-context.ts';
import { stub } from '#test/kit/stub.ts';
import { HandshakeChecks } from './handshake-checks.ts';
import { Joining } from './joining.ts';

const [ada, bob, eve] = ['ada', 'bob', 'eve'].map((name) => peerOf(name));
const log = new TestLedger(['ada'], 2);
log.admit('bob');
const ACCEPTED = { kind: 'accept' };
const refusal = (code, why = '') => ({ kind: 'refuse', code, why: expect.stringContaining(why) });

function setUp({
  ledger = log.ledger,
  session: sessionFields,
  context: contextFields,
  joining,
  known,
  node: fields,
  mayAdmit = true,
  rpc = stub(),
}) {
  const session = { mode: 0, peer: null, peerVersion: 2, remote: { host: '10.0.0.2', port: 1 }, ...sessionFields };
  const context = { session, local: { host: '10.0.0.1' }, relayed: null, target: null, ...contextFields };
  const peers = new Map(known === undefined ? [] : [[bob.text, { ...bob, trust: {}, ...known }]]);
  const { node, said, deps } = nodeWith(ledger, {
    node: { contextOf: () => context, peers, gate: { spend: () => true }, ...fields },
  });
  const history = stub({ resume: () => ACCEPTED });
  const checks = new HandshakeChecks(
    node,
    deps({
      history,
      rpc,
      admission: stub({ mayAdmit, judgeApplicant: () => ACCEPTED }),
      joining: stub({ joiner: null, ...joining }),
    }),
  );
  return { checks, session, said };
}

describe('a member that connects', () => {
  const verdictOn = (situation, peer = bob, payload = {}) => {
    const { checks, session } = setUp(situation);
    return checks.onInitiator(session, peer, { record: null, ...payload });
  };

  test('is accepted', () => {
    expect(verdictOn({})).toBe(ACCEPTED);
  });

  test.each([
    ['is convicted', { trust: { standing: 'convicted' } }, refusal('EQUIVOCATION')],
    ['was disconnected by Sentinel', { restriction: 'disconnect' }, refusal('RATE_LIMIT')],
    ['broke the protocol', { pausedUntil: 5_000 }, refusal('RATE_LIMIT', 'another 5 s')],
  ])('is refused if it %s', (_, known, expected) => {
    expect(verdictOn({ known })).toMatchObject(expected);
  });

  test('is refused through a relay', () => {
    expect(verdictOn({}, bob, { seenAt: '10.0.0.7' })).toMatchObject(refusal('HS_FAIL', 'is relaying'));
    const { checks, session } = setUp({ context: { relayed: 'relayed' } });
    expect(checks.onAccepted(session, bob, {})).toMatchObject(refusal('HS_FAIL', 'relayed'));
  });

  test('is refused if unknown, but only for now by a node that lacks its own admission', () => {
    expect(verdictOn({}, eve)).toMatchObject(refusal('NOT_PERMITTED'));
    expect(verdictOn({ node: { self: peerOf('new') } }, eve)).toMatchObject(refusal('QUORUM_UNREACHABLE'));
  });
});

test.each([
  ['for another mesh', { mode: 0, meshTag: bytesFor('', 8) }, true, refusal('MESH_MISMATCH')],
  ['with an invitation at a node without a vote', { mode: 1 }, false, refusal('QUORUM_UNREACHABLE', 'only a voter')],
  ['with an unknown invitation', { mode: 1 }, true, refusal('TOKEN_BAD')],
])('a hello %s is refused', (_, hello, mayAdmit, expected) => {
  const { checks, session } = setUp({ mayAdmit });
  expect(checks.onHello(session, { meshTag: log.ledger.registry.mesh.tag, ...hello })).toMatchObject(expected);
});

const GO = { kind: 'go' };
const NOT_RELAYED = refusal('NOT_PERMITTED', 'a relay serves only');
const NOT_INVITED = refusal('NOT_PERMITTED', 'needs an invitation');

test.each([
  ['relayed', 'a member', 0, GO],
  ['relayed', 'an invited machine', 1, NOT_RELAYED],
  ['relayed', 'a machine without an invitation', 2, NOT_RELAYED],
  ['forwarded', 'a member', 0, NOT_RELAYED],
  ['forwarded', 'a machine without an invitation', 2, NOT_RELAYED],
])('a %s connection serves only its purpose: the hello of %s', (kind, _, mode, expected) => {
  const { checks, session } = setUp({ context: { route: { kind } } });
  expect(checks.onHello(session, { mode, meshTag: log.ledger.registry.mesh.tag })).toMatchObject(expected);
});

test.each([
  ['any mesh', 'approve', new Uint8Array(8), NOT_INVITED],
  ['an open mesh', 'open', log.ledger.registry.mesh.tag, NOT_INVITED],
  ['a mesh that approves each machine', 'approve', log.ledger.registry.mesh.tag, GO],
])('a request to join %s is judged by whether it comes from the internet', (_, admission, meshTag, fromInternet) => {
  const ledger = { ...log.ledger, registry: { ...log.ledger.registry, admission } };
  const verdictFrom = (host) => {
    const { checks, session } = setUp({ ledger, session: { remote: { host, port: 1 } } });
    return checks.onHello(session, { mode: 2, meshTag });
  };
  expect(verdictFrom('203.0.113.7')).toMatchObject(fromInternet);
  expect(verdictFrom('10.0.0.2')).toMatchObject(GO);
});

test.each([
  ['is idle', true, GO, ['RENEW']],
  ['carries a call', false, refusal('DUP_CONN', 'a call is under way'), []],
])('a direct dial replaces only an idle relayed link: one that %s', (_, isIdle, expected, expectedClosings) => {
  const closings = [];
  const relayed = { peer: bob, close: (code) => closings.push(code) };
  const { checks, session } = setUp({
    session: { initiator: true },
    known: { session: relayed, via: eve.text },
    rpc: { table: { isIdle: () => isIdle } },
  });
  expect(checks.onResponder(session, bob, { record: null })).toMatchObject(expected);
  expect(closings).toEqual(expectedClosings);
});

test('a removed identity is refused, also as an applicant', () => {
  const after = new TestLedger(['ada'], 2);
  after.admit('bob');
  after.decide({ kind: 'remove', aid: bob.aid, how: 'forget', by: ada.aid });
  const { checks, session } = setUp({ ledger: after.ledger, session: { mode: 2 } });
  expect(checks.onInitiator(session, bob, { record: null })).toMatchObject(refusal('IDENTITY_BARRED'));
});

test.each([
  ['has dialled it already', { initiator: true, state: 'opening' }, 'already connected to it'],
  ['has accepted its call', { initiator: false, state: 'open' }, 'both ends dialled at once'],
])('a node does not go on dialling a member if it %s', (_, fields, why) => {
  const contexts = new Map([[1, { session: stub({ peer: bob, ...fields }) }]]);
  const { checks, session } = setUp({ session: { initiator: true }, node: { contexts } });
  expect(checks.onResponder(session, bob, { record: null })).toMatchObject(refusal('DUP_CONN', why));
});

test('a handshake that is reflected or replayed is refused', () => {
  const { checks, session } = setUp({});
  const [own, seen, fresh] = ['own', 'seen', 'fresh'].map((label) => bytesFor(label, 32));
  checks.memory.ours(own);
  checks.memory.completed(seen, { at: 0, source: 'bob' });
  expect(checks.recognize(session, own)).toMatchObject(refusal('HS_FAIL', 'our own handshake'));
  expect(checks.recognize(session, seen)).toMatchObject(refusal('HS_FAIL', 'replayed'));
  expect(checks.recognize(session, fresh)).toBeUndefined();
});

test('only so many admissions run at once', () => {
  const mayBegin = (length) => {
    const opening = Array.from({ length }, (_, id) => [id, { session: { mode: 1, state: 'opening', peer: eve } }]);
    const { checks, session } = setUp({ session: { mode: 1 }, node: { contexts: new Map(opening) } });
    return checks.maySpendHandshake(session);
  };
  expect([LIMITS.concurrentAdmissionsMax - 1, LIMITS.concurrentAdmissionsMax].map(mayBegin)).toEqual([true, false]);
});

describe('a joining node', () => {
  test.each([
    ['the expected fingerprint', { expect: fingerprintOf(bob.aid) }],
    ["the invitation's pins", { expect: null, token: { pins: [bob.aid] } }],
  ])('goes on only with a member that matches %s', (_, intent) => {
    const { checks, session } = setUp({ ledger: null, joining: { joiner: { intent } } });
    expect(checks.onResponder(session, bob, {}).kind).toBe('go');
    expect(checks.onResponder(session, eve, {})).toMatchObject(refusal('IDENTITY_BAD'));
  });

  test('presents an invitation to one voter at a time', () => {
    const contexts = new Map([[1, { session: { initiator: true, state: 'opening' }, ourBlock: {} }]]);
    const { checks, session } = setUp({ ledger: null, session: { mode: 1 }, node: { contexts } });
    expect(checks.onResponder(session, bob, {})).toMatchObject(refusal('DUP_CONN', 'another voter is deciding'));
  });

  test('ends the handshake if it does not believe the welcome', () => {
    const doubt = { kind: 'refuse', code: 'HS_FAIL' };
    const { checks, session } = setUp({ ledger: null, joining: { joiner: { mode: 1 }, acceptWelcome: () => doubt } });
    expect(checks.onAccepted(session, bob, {})).toBe(doubt);
  });

  test.each([
    ['a named address while the mesh grows', '10.0.0.2', true, true],
    ['a named address while no machine joins', '10.0.0.2', false, false],
    ['any other address', '10.0.0.3', true, false],
  ])('extends its deadline only for a busy voter: a timeout at %s', (_, at, isMeshGrowing, isExtended) => {
    const { node, deps } = nodeWith(null, { node: { options: { port: 1 } } });
    const handshakeFailed = new Signal();
    const joining = new Joining(node, deps({ links: stub({ handshakeFailed }) }));
    joining.startJoin(1, { mode: 'request', mesh: null, expect: null, peers: ['10.0.0.2'] });
    joining.joiner.isMeshGrowing = isMeshGrowing;
    const deadline = joining.joiner.until;
    node.now.mono += 5_000;
    const session = { initiator: true, remote: { host: at, port: 1 } };
    handshakeFailed.emit({ session, target: { kind: 'hint', key: `${at}:1` } }, { by: 'us', why: '' }, 'HS_TIMEOUT');
    expect(joining.joiner.until > deadline).toBe(isExtended);
  });

  const host = new TestLedger(['bob'], 2);
  const { mesh } = host.ledger.registry;
  const welcomeOf = (name) =>
    encodeMessage({
      kind: 'welcome',
      meshId: mesh.id,
      role: 'member',
      genesis: mesh.bytes,
      record: host.recordOf(name),
    });

  test.each([
    ['a damaged genesis', bytesFor('', 40), null, refusal('HS_FAIL')],
    ['another name', mesh.bytes, 'office', refusal('MESH_MISMATCH', 'is called "home"')],
  ])('does not wait in the lobby of a mesh with %s', (_, proof, meshName, expected) => {
    const { node, deps } = nodeWith(null);
    const accept = { proof, meshId: mesh.id };
    const verdict = new Joining(node, deps()).enterLobbyAsGuest({}, bob, accept, {
      intent: { meshName, expect: null },
    });
    expect(verdict).toMatchObject(expected);
  });

  test.each([
    ['no proof', null, null, refusal('HS_FAIL', 'without a proof')],
    ['a damaged proof', bytesFor('', 40), null, refusal('HS_FAIL', 'without a proof')],
    ["another machine's record", welcomeOf('eve'), null, refusal('IDENTITY_BAD', 'not of this machine')],
    ['another mesh name', welcomeOf('ada'), 'office', refusal('MESH_MISMATCH', 'is called "home"')],
  ])('does not become a member by a welcome with %s', (_, bytes, meshName, expected) => {
    const { node, deps, actions } = nodeWith(null, { node: { self: ada } });
    const joining = new Joining(node, deps());
    joining.startJoin(null, { mode: 'request', mesh: meshName, expect: null, peers: [] });
    expect(joining.acceptWelcome(bytes, bob)).toMatchObject(expected);
    expect(actions()).not.toContain('replica.becomeMember');
  });
});
