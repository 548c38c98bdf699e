import { describe, expect, test } from 'vitest';
import { hex } from '#core/bytes/bytes.ts';
import { packDecision } from '#mesh/approvals/decision.ts';
import { encodeEndorsement, signEndorsement } from '#mesh/approvals/endorsement.ts';
import { APPROVAL_LIMITS } from '#mesh/approvals/limits.ts';
import { encodeRequestEntry, makeRequest } from '#mesh/approvals/request.ts';
import { orderOf } from '#mesh/ledger/governed.ts';
import { SWARM_LIMITS } from '#mesh/node/state/limits.ts';
import { decisionOf, restartOf } from '#test/kit/electorates.ts';
import { bytesFor, crypto } from '#test/kit/identities.ts';
import { TestLedger } from '#test/kit/ledgers.ts';
import { nodeWith, peerOf } from '#test/kit/node-context.ts';
import { stub } from '#test/kit/stub.ts';
import { ApprovalRequests } from './approval-requests.ts';
import { Approver } from './approver.ts';
import { ConvictionBans } from './conviction-bans.ts';
import { Endorsements } from './endorsements.ts';
import { LeaderWatch } from './leader-watch.ts';
import { Rollout } from './rollout.ts';

const [ada, bob, cy, dee] = ['ada', 'bob', 'cy', 'dee'].map((name) => peerOf(name));
const presence = { livenessOf: () => 'up' };

/** Three voters, and the member `dee`. */
function logOf(version = 2) {
  const log = new TestLedger(['ada', 'bob', 'cy'], version);
  log.admit('dee');
  return log;
}

const QUIET = logOf().ledger;
const log = logOf();
const restart = hex(log.ask('ada', restartOf('dee')).request.id);
const againstAda = hex(log.ask('bob', { ...restartOf('ada'), operation: 'voter-remove' }).request.id);
const ASKED = log.ledger;
const withRequests = (states) => ({ ...ASKED, approvals: { ...ASKED.approvals, requests: new Map(states) } });
const restartState = ASKED.approvals.requests.get(restart);
const TWINS = withRequests(['abcdef0001', 'abcdef0002'].map((id) => [id, restartState]));

describe('a request', () => {
  const targets = (length) => Array.from({ length }, (_, at) => bytesFor(`${at}`, 32));
  const storeWrite = { operation: 'store-write', args: new Uint8Array(APPROVAL_LIMITS.featureArgsBytesMax) };

  test.each([
    ['long arguments', { args: new Uint8Array(APPROVAL_LIMITS.argsBytesMax + 1) }, 'the arguments have'],
    ['too many targets', { targets: targets(APPROVAL_LIMITS.targetsMax + 1) }, 'one request takes at most'],
    ['more than a log entry holds', { ...storeWrite, targets: targets(APPROVAL_LIMITS.targetsMax) }, 'too large'],
    ['a target named twice', { targets: [dee.aid, dee.aid] }, 'named twice'],
  ])('with %s is not proposed', (_, fields, why) => {
    const { node, said, deps, actions } = nodeWith(QUIET);
    new ApprovalRequests(node, deps({ presence })).order(1, { ...restartOf('dee'), ...fields }, null);
    expect(said).toEqual([expect.stringContaining(why)]);
    expect(actions()).toEqual([]);
  });

  test.each([false, true])('is not proposed while too few voters are online, nor previewed: %s', (isDryRun) => {
    const { node, said, deps, actions } = nodeWith(QUIET);
    const requests = new ApprovalRequests(node, deps({ presence: { livenessOf: () => 'down' } }));
    requests.dryRun(isDryRun ? 1 : 0, () => requests.order(1, restartOf('dee'), null));
    expect([said, actions()]).toEqual([[expect.stringContaining('needs 2 of 3 voters')], []]);
  });

  test('for a change without effect is not proposed', () => {
    const { node, said, deps, actions } = nodeWith(QUIET);
    new ApprovalRequests(node, deps({ presence })).decide(1, {
      kind: 'unbar',
      aid: dee.aid,
      by: ada.aid,
      certificate: null,
    });
    expect(said).toEqual([expect.stringContaining('is not barred')]);
    expect(actions()).toEqual([]);
  });

  test.each([
    ['vetoed', 'refused: it was denied'],
    ['expired', 'refused: too few voters approved it in time'],
    ['stopped', 'refused: it was approved, but changed nothing: a machine did not carry it out'],
    ['done', 'done'],
  ])('that has ended as %s is reported so', (phase, expected) => {
    const { node, mesh, said, deps } = nodeWith(QUIET);
    const on = {};
    const signal = (name) => ({ on: (listener) => Object.assign(on, { [name]: listener }) });
    const replica = { approvalsChanged: signal('changed'), idle: signal('idle') };
    new ApprovalRequests(node, deps({ presence, replica })).order(1, restartOf('dee'), null);
    const state = { phase, request: { id: node.entropy(16) } };
    mesh.approvals = { requests: new Map([[hex(state.request.id), state]]) };
    on.changed([{ kind: phase, state }], []);
    on.idle();
    expect(said).toEqual([expected]);
  });
});

describe("a user's answer", () => {
  function answersTo(ledger, answers, self = ada) {
    const { node, mesh, said, deps } = nodeWith(ledger, { node: { self }, log: { decides: false } });
    const approver = new Approver(node, deps({ presence, conflicts: { view: () => null } }), stub());
    for (const [typed, approves] of answers) approver.answer(1, typed, approves, '', mesh);
    return said.filter((text) => text !== 'APPROVAL_WANTED');
  }

  test.each([
    ['an ambiguous id', TWINS, 'abcdef00', ada, 'several requests'],
    [
      'a request that has ended',
      withRequests([[restart, { ...restartState, phase: 'vetoed' }]]),
      restart,
      ada,
      'no longer open',
    ],
    ['a request against the node itself', ASKED, againstAda, ada, 'cannot vote on it'],
    ['a node without a vote', ASKED, restart, dee, 'is not a voter'],
  ])('is refused for %s', (_, ledger, typed, self, why) => {
    expect(answersTo(ledger, [[typed, true]], self)).toEqual([expect.stringContaining(why)]);
  });

  test('cannot take back a denial', () => {
    const answers = [false, true].map((approves) => [restart, approves]);
    expect(answersTo(ASKED, answers)).toEqual(['done', expect.stringContaining('was denied here already')]);
  });
});

describe('a voter', () => {
  /** `sent` has the voters whose decisions it has passed on. */
  function approverOf(ledger, { self = ada, restriction = null } = {}) {
    const sent = [];
    const session = { send: ({ origin }) => sent.push(hex(origin)) };
    const peers = new Map([bob, cy].map((peer) => [peer.text, { ...peer, session, restriction }]));
    const { node, said, deps } = nodeWith(ledger, { node: { self, peers }, log: { decides: false } });
    const on = {};
    const gossip = { handle: (_topic, receive) => Object.assign(on, { receive }) };
    const replica = { approvalsChanged: { on: (change) => Object.assign(on, { change }) } };
    const access = { levelOf: () => 2, rightsOf: () => ({ work: true }) };
    new Approver(node, deps({ presence, gossip, replica, access, conflicts: { view: () => null } }), stub());
    return { on, sent, said };
  }

  test.each([
    [null, true],
    ['quarantine', false],
  ])('passes on the decision of a voter whose restriction is %s: %s', (restriction, isPassedOn) => {
    const { on, sent } = approverOf(ASKED, { restriction });
    on.receive(bob, packDecision(decisionOf('bob', restartState)));
    expect(sent.includes(hex(bob.aid))).toBe(isPassedOn);
  });

  test('has no say in a request against itself', () => {
    const state = ASKED.approvals.requests.get(againstAda);
    const { on, sent, said } = approverOf(withRequests([[againstAda, state]]));
    on.change([{ kind: 'requested', state }]);
    expect([sent, said]).toEqual([[], ['COMMAND_REQUESTED']]);
  });

  test("waits for an admin's signature before it asks a person", () => {
    const state = ASKED.approvals.requests.get(againstAda);
    const alone = withRequests([[againstAda, state]]);
    const ledger = { ...alone, approvals: { ...alone.approvals, operators: new Map([['key', { role: 'admin' }]]) } };
    const eventsIn = (each) => {
      const { on, said } = approverOf(each, { self: cy });
      on.change([{ kind: 'requested', state }]);
      return said;
    };
    expect([eventsIn(alone), eventsIn(ledger)]).toEqual([
      ['COMMAND_REQUESTED', 'APPROVAL_WANTED'],
      ['COMMAND_REQUESTED'],
    ]);
  });

  test('that is alone reports its commands only by their effects', () => {
    const { on, said } = approverOf(new TestLedger(['ada'], 2).ledger);
    on.change([{ kind: 'requested', state: restartState }]);
    expect(said).toEqual([]);
  });
});

describe('an endorsement', () => {
  const cancellation = (by) =>
    encodeEndorsement(signEndorsement(crypto, by.signKey, 'cancel', restartState.request.digest));

  test.each([
    ['an ambiguous id', TWINS, ['cancel', 'abcdef00'], 'more than one'],
    ['an old mesh', { ...ASKED, version: 1 }, ['submit', cancellation(ada)], 'needs mesh version 2'],
    ["another node's signature", ASKED, ['submit', cancellation(bob)], 'only an admin or the node that issued'],
  ])('is refused for %s', (_, ledger, [command, input], why) => {
    const { node, mesh, said, deps, actions } = nodeWith(ledger);
    new Endorsements(node, deps())[command](1, input, mesh);
    expect(said).toEqual([expect.stringContaining(why)]);
    expect(actions()).toEqual([]);
  });
});

test('a target sends the outcome of a command only to the voters', () => {
  const approved = logOf();
  approved.admit('eve');
  approved.approve(approved.ask('ada', restartOf('dee')), ['ada', 'bob']);
  const receivers = [];
  const linked = ['ada', 'bob', 'eve'].map((name) => peerOf(name, { session: { send: () => receivers.push(name) } }));
  const peers = new Map(linked.map((peer) => [peer.text, peer]));
  const { node, said, deps } = nodeWith(approved.ledger, {
    log: { decides: false },
    node: { self: dee, peers, options: { documents: {} }, facts: { conditions: [] } },
  });
  // The approval is too old, so the outcome is a refusal.
  node.now.wall += APPROVAL_LIMITS.executeMsMax + 1;
  const requests = { isUp: () => true };
  new Rollout(node, deps({ requests, statements: { listening: false }, conflicts: { view: () => null } })).tick();
  expect([said, receivers]).toEqual([['COMMAND_REFUSED'], ['ada', 'bob']]);
});

describe('a convicted node', () => {
  const conviction = {
    kind: 'bar',
    aid: dee.aid,
    cause: 'equivocation',
    evidence: bytesFor('', 32),
    binding: null,
    reason: '',
  };
  const order = orderOf({ ...conviction, by: ada.aid, certificate: null }, 'member-convict');

  test.each([
    ['a member', dee, QUIET, ['requests.propose']],
    ['a voter', bob, QUIET, []],
    ['a member whose ban is requested', dee, withRequests([['id', { phase: 'open', order }]]), []],
  ])('that is %s is proposed for a ban only once, and not while it votes', (_, { aid, text }, ledger, expected) => {
    const { node, deps, actions } = nodeWith(ledger);
    const convictions = new Map([[text, { proof: { aid }, digest: conviction.evidence, place: 'a frame' }]]);
    new ConvictionBans(node, deps({ evidence: stub({ convictions }) })).banConvicted();
    expect(actions()).toEqual(expected);
  });
});

describe('a request that is announced to the voters', () => {
  function announce({ sender = bob, signKey = bob.signKey, self = ada, decides = false }) {
    const { node, said, deps } = nodeWith(QUIET, { node: { self }, log: { decides, leader: 'cy' } });
    const handlers = [];
    const gossip = { handle: (_topic, handler) => handlers.push(handler) };
    const watch = new LeaderWatch(node, deps({ gossip, approver: { ripe: () => [] } }));
    const terms = { meshId: QUIET.registry.mesh.id, id: bytesFor('', 16), reason: '', basis: 1, notAfterIndex: 900 };
    const entry = makeRequest(crypto, signKey, { ...terms, initiator: bob.aid, host: bob.aid }, restartOf('dee'));
    handlers[0](sender, encodeRequestEntry(entry));
    const isKept = watch.wakeAt !== Infinity;
    node.now.mono += SWARM_LIMITS.leaderSlowMs;
    watch.tick();
    return { isKept, said, ignoresLeader: watch.ignores('cy') };
  }

  test('makes a voter ignore a leader that withholds it', () => {
    expect(announce({})).toEqual({ isKept: true, said: ['LEADER_DISTRUSTED'], ignoresLeader: true });
    expect(announce({ self: dee })).toEqual({ isKept: true, said: [], ignoresLeader: false });
  });

  test.each([
    ['another node sends it', { sender: dee, signKey: dee.signKey }],
    ['another key signed it', { signKey: dee.signKey }],
  ])('is dropped if %s', (_, situation) => {
    expect(announce(situation).isKept).toBe(false);
  });
});
