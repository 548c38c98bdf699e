import { describe, expect, test } from 'vitest';
import { hex } from '#core/bytes/bytes.ts';
import { encodeRmp } from '#core/msgpack/encode.ts';
import { ADMISSION_LIMITS as LIMITS } from '#mesh/admission/limits.ts';
import { pendingInvitationKey } from '#mesh/admission/remote.ts';
import { encodeRequestEntry } from '#mesh/approvals/request.ts';
import { fingerprintOf } from '#mesh/hcth/identity-text.ts';
import { requestOf } from '#test/kit/electorates.ts';
import { bytesFor } from '#test/kit/identities.ts';
import { TestLedger } from '#test/kit/ledgers.ts';
import { WALL } from '#test/kit/meshes.ts';
import { nodeWith, peerOf } from '#test/kit/node-context.ts';
import { stub } from '#test/kit/stub.ts';
import { Admissions } from './admissions.ts';
import { ConflictResolver } from './conflict-resolver.ts';
import { Departures } from './departures.ts';
import { Founding } from './founding.ts';
import { InvitationSecrets } from './invitation-secrets.ts';

const [ada, bob, dee, eve] = ['ada', 'bob', 'dee', 'eve'].map((name) => peerOf(name));
const ban = (aid) => ({ kind: 'bar', aid, cause: 'owner', evidence: null, binding: null, reason: '', by: ada.aid });

/** `dee` is a member without a vote. */
function ledgerOf(founders, version = 2, edit = (_log) => {}) {
  const log = new TestLedger(founders, version);
  log.admit('dee');
  edit(log);
  return log.ledger;
}

const SOLE = ledgerOf(['ada']);
const PAIR = ledgerOf(['ada', 'bob']);
const OLD = ledgerOf(['ada'], 1);
const SUSPENDED = ledgerOf(['ada'], 2, (log) => {
  log.admit('bob');
  log.decide({ kind: 'suspend', aid: bob.aid, other: eve.aid, tokenId: bytesFor('token', 8) });
});
const UNVERIFIED = ledgerOf(['ada'], 2, (log) => log.admit('bob', { way: { kind: 'approval', by: eve.aid } }));
const TWO_BANNED = ledgerOf(['ada'], 2, (log) => {
  log.decide({ ...ban(dee.aid), certificate: null });
  log.admit('eve', { name: 'dee' });
  log.decide({ ...ban(eve.aid), certificate: null });
});

const FORWARDED = -1;
const waiting = fingerprintOf(eve.aid);
const lobbyRequest = (aid, machine) => ({ aid, name: 'new', role: 'member', address: '', machine, capabilities: [] });

describe('a voter', () => {
  const invite = (options, id = 1) => [
    'invite',
    id,
    { role: 'member', uses: 1, expiresInMs: 60_000, label: null, ...options },
    ada.aid,
  ];
  const approve = (typed, replaces, id = 1) => ['approve', id, typed, replaces, ada.aid];

  test.each([
    ['an unattended invitation in an old mesh', OLD, invite({ unattended: true }), 'needs mesh version 2'],
    ['an invitation without uses', SOLE, invite({ uses: 0 }), 'use'],
    ['a forwarded invitation of a voter', PAIR, invite({ role: 'voter' }, FORWARDED), 'only a voter can invite'],
    ['a replacement without the other voters', PAIR, approve(waiting, 'dee'), 'needs the approval of other voters'],
    ['a forwarded replacement', SOLE, approve(waiting, 'dee', FORWARDED), 'must be done on ada'],
    ['a verification by a stranger', UNVERIFIED, ['verify', 1, 'bob', eve.aid], 'is not verified itself'],
    ['its own replacement', SOLE, approve(waiting, 'ada'), 'this is the local node'],
    ['a member as a replacement', SUSPENDED, approve(fingerprintOf(bob.aid), 'dee'), 'bob is already a member'],
  ])('refuses %s', (_, ledger, [command, ...input], why) => {
    const { node, mesh, said, deps, actions } = nodeWith(ledger);
    const admissions = new Admissions(node, deps({ secrets: stub() }));
    admissions.lobby.enter(lobbyRequest(eve.aid, 'pi'), node.now);
    admissions[command](...input, mesh);
    expect(said).toEqual([expect.stringMatching(new RegExp(`^refused: .*${why}`))]);
    expect(actions()).toEqual([]);
  });

  test.each([
    ['part of a fingerprint', waiting.slice(0, 9), 'a complete fingerprint has 16 characters'],
    ['another fingerprint', fingerprintOf(bob.aid), 'no waiting machine has the fingerprint'],
  ])('neither approves nor denies by %s', (_, typed, why) => {
    const { node, mesh, said, deps } = nodeWith(SOLE);
    const admissions = new Admissions(node, deps());
    admissions.lobby.enter(lobbyRequest(eve.aid, 'pi'), node.now);
    admissions.approve(1, typed, null, ada.aid, mesh);
    admissions.deny(2, typed, '');
    expect(said.filter((text) => text.includes(why))).toHaveLength(2);
    expect(admissions.requests()).toMatchObject([{ fingerprint: waiting }]);
  });

  test('admits no replacement if the old identity could not be closed', () => {
    const { node, mesh, said, deps } = nodeWith(SOLE);
    const proposals = { commit: (_change, done) => done({ code: 'RN-MESH-037', text: 'no quorum' }) };
    const admissions = new Admissions(node, deps({ proposals }));
    admissions.lobby.enter(lobbyRequest(eve.aid, 'pi'), node.now);
    admissions.approve(1, waiting, 'dee', ada.aid, mesh);
    expect(said).toEqual(['refused: no quorum']);
  });

  test('reports an invitation that was not committed, instead of its token', () => {
    const { node, mesh, said, deps } = nodeWith(SOLE);
    const proposals = { commit: (_change, done) => done({ code: 'RN-MESH-037', text: 'no quorum' }) };
    new Admissions(node, deps({ proposals })).invite(...invite({}).slice(1), mesh);
    expect(said).toEqual(['refused: no quorum']);
  });

  test.each([true, false])('keeps its lobby only while it votes: %s', (votes) => {
    const { node, deps } = nodeWith(SOLE, { log: { isVoter: () => votes } });
    const admissions = new Admissions(node, deps({ connections: { strangers: { tick: () => [] } } }));
    admissions.lobby.enter(lobbyRequest(eve.aid, 'pi'), node.now);
    admissions.tick();
    expect(admissions.requests()).toHaveLength(votes ? 1 : 0);
  });

  test.each([
    ['too many identities of its machine wait', LIMITS.lobbyPerMachineMax, () => 'pi', {}, 'LOBBY_FULL'],
    ['too many machines wait', LIMITS.lobbyEntriesMax, (at) => `pi ${at}`, {}, 'LOBBY_FULL'],
    ['it has no leader', 0, () => '', { proposes: false }, 'QUORUM_UNREACHABLE'],
  ])('lets no applicant wait if %s', (_, count, machineOf, log, code) => {
    const { node, deps } = nodeWith(SOLE, { log });
    const admissions = new Admissions(node, deps());
    for (let at = 0; at < count; at += 1)
      admissions.lobby.enter(lobbyRequest(bytesFor(`${at}`, 32), machineOf(at)), node.now);
    const context = { machine: 'pi', session: { mode: 2, tokenId: null, remote: { host: '10.0.0.9', port: 1 } } };
    expect(admissions.judgeApplicant(context, eve, { name: 'eve' })).toMatchObject({ kind: 'refuse', code });
    expect(admissions.lobby.entries).toHaveLength(count);
  });

  test('admits a remote device only once an admin has approved its invitation', () => {
    const tokenId = bytesFor('token', 8);
    const terms = { tokenId, expiresAt: WALL + 60_000, uses: 1, role: 'member', label: null, hardware: null };
    const ledger = ledgerOf(['ada'], 2, (log) => log.decide({ kind: 'token', ...terms, by: ada.aid }));
    const store = new Map([[pendingInvitationKey(hex(tokenId)), { revision: 1 }]]);
    const { node, deps } = nodeWith(ledger, { mesh: { store } });
    const proposed = [];
    const proposals = stub({ commit: ({ kind }) => proposed.push(kind) });
    const admissions = new Admissions(node, deps({ proposals }));
    const context = { session: stub({ mode: 1, tokenId, remote: { host: '10.0.0.9', port: 1 } }) };
    const judge = () => admissions.judgeApplicant(context, eve, { name: 'eve' });

    expect(judge()).toMatchObject({ code: 'NOT_PERMITTED', why: expect.stringContaining('no admin has approved') });
    expect(proposed).toEqual([]);
    store.clear();
    judge();
    expect(proposed).toEqual(['admit']);
  });
});

describe('departures', () => {
  test.each([
    ['forgetting the local node', SOLE, ['forget', 1, 'ada'], 'use `robonet leave`'],
    ['forgetting a voter', PAIR, ['forget', 1, 'bob'], 'bob is a voter'],
    ['closing a voter', PAIR, ['close', 1, 'bob', null], 'bob is a voter'],
    ['lifting a ban by a name that two had', TWO_BANNED, ['unbar', 1, 'dee'], '2 banned identities'],
    ['leaving as one of the voters', PAIR, ['leave', 1, false], 'this node is a voter'],
    ['leaving as the only voter', SOLE, ['leave', 1, false], 'this node is the only voter'],
    ['abandoning voters that are reachable', PAIR, ['leave', 1, true], 'enough voters are reachable'],
  ])('%s is refused', (_, ledger, [command, ...input], why) => {
    const { node, mesh, said, deps, actions } = nodeWith(ledger);
    new Departures(node, deps({ proposals: stub({ hasQuorum: () => true }) }), stub())[command](...input, mesh);
    expect(said).toEqual([expect.stringContaining(why)]);
    expect(actions()).toEqual([]);
  });

  test.each([
    ['its own departure', 'dee', 'member-leave', true, undefined],
    ["another's departure", 'bob', 'member-leave', true, 'NOT_PERMITTED'],
    ['another request', 'dee', 'member-remove', true, 'NOT_PERMITTED'],
    ['its departure to a follower', 'dee', 'member-leave', false, 'QUORUM_UNREACHABLE'],
  ])('a member that sends %s', (_, signer, operation, decides, code) => {
    const { node, deps, actions } = nodeWith(PAIR, { log: { decides } });
    const sent = [];
    const entry = requestOf(signer, { operation, args: Uint8Array.of(0xc0), targets: [dee.aid] });
    const session = stub({ send: (message) => sent.push(message.code) });
    const rpc = stub({ handle: (_method, handler) => sent.push(handler) });
    expect(new Departures(node, deps({ rpc }), stub()).wakeAt).toBe(Infinity);
    sent.pop()(session, dee, 1, encodeRequestEntry(entry));
    expect(sent).toEqual([code]);
    expect(actions()).toEqual(code === undefined ? ['requests.take'] : []);
  });
});

test('a member of a mesh founds no other', () => {
  const { node, said, deps, actions } = nodeWith(SOLE, {
    mesh: { mesh: SOLE.registry.mesh },
    node: { facts: { name: 'ada' } },
  });
  new Founding(node, deps()).found(1, { name: '', admission: 'approve', trustProfile: 'home' });
  expect([said, actions()]).toEqual([['refused: this node belongs to the mesh "home"'], []]);
});

test.each([
  ['without naming the copy', null, 'is on two machines'],
  ['against the machine that runs the command', '10.0.0.1', 'this machine would be the copy'],
])('an identity conflict is not resolved %s', (_, copy, why) => {
  const { node, mesh, said, deps, actions } = nodeWith(SOLE);
  const holders = ['10.0.0.1', '10.0.0.2'].map((address) => ({ address, macs: [], meaning: ada.boot }));
  const resolver = new ConflictResolver(
    node,
    deps({ conflicts: { conflictOf: () => ({ holders }) }, copies: { roleOfThisMachine: () => 'copy' } }),
  );
  resolver.settle(1, 'ada', copy, mesh);
  expect([said, actions()]).toEqual([[expect.stringContaining(why)], []]);
});

describe('the secret of an invitation', () => {
  const psk = bytesFor('secret', 32);
  const withToken = { ...PAIR, registry: { ...PAIR.registry, tokens: new Set(['id']) } };

  function secretsOf(self, peers = []) {
    const { node, deps } = nodeWith(withToken, {
      node: { self, peers: new Map(peers.map((peer) => [peer.text, peer])) },
    });
    const on = {};
    const gossip = { handleFirstHand: (_topic, receive) => Object.assign(on, { receive }) };
    const replica = stub({ changed: { on: (change) => Object.assign(on, { change }) } });
    return { secrets: new InvitationSecrets(node, deps({ gossip, replica, conflicts: { view: () => null } })), on };
  }

  test.each([
    ['a voter and a voter', ada, bob, true],
    ['a voter and a member', ada, dee, false],
    ['a member and a voter', dee, bob, false],
  ])('passes only between voters: %s', (_, self, other, passes) => {
    const sent = [];
    const peer = { ...other, trust: { standing: 'clear' }, session: { send: (message) => sent.push(message) } };
    secretsOf(self, [peer]).secrets.keep('id', psk);
    const { secrets, on } = secretsOf(self);
    on.receive(peer, encodeRmp([['id', psk]]));
    expect([sent.length > 0, secrets.of('id') !== undefined]).toEqual([passes, passes]);
  });

  test('is kept until the invitation is revoked', () => {
    const { secrets, on } = secretsOf(ada);
    secrets.keep('id', psk);
    on.change({ kind: 'invited', token: { text: 'id' } });
    expect(secrets.of('id')).toBe(psk);
    on.change({ kind: 'token-revoked', token: { text: 'id' } });
    expect(secrets.of('id')).toBeUndefined();
  });
});
