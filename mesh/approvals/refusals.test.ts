import { describe, expect, test } from 'vitest';
import { hex } from '#core/bytes/bytes.ts';
import { ApprovalLog, decisionOf, electorateOf, requestOf, restartOf } from '#test/kit/electorates.ts';
import { bytesFor, crypto, identityOf } from '#test/kit/identities.ts';
import { aidOf, WALL } from '#test/kit/meshes.ts';
import { APPROVAL_ENTRIES, vetoFault } from './apply.ts';
import { ADMIN_QUORUM } from './catalogue.ts';
import { decodeEndorsement, encodeEndorsement, signEndorsement } from './endorsement.ts';
import { APPROVAL_LIMITS as LIMITS } from './limits.ts';
import { changeOperators, encodeOperator } from './operators.ts';
import { writeQuorumArgs } from './quorum-args.ts';
import { nextRolloutStep } from './rollout-step.ts';
import { blockerOf } from './rollout.ts';

const THREE = ['ada', 'bob', 'cy'];
const operator = (name, keyName = name) => ({ name, role: 'admin', key: bytesFor(keyName, 32) });
const addition = (added) => ({ operation: 'operator-add', args: encodeOperator(added), targets: [] });
const twoAdmins = {
  operation: 'quorum-set',
  args: writeQuorumArgs({ command: ADMIN_QUORUM, quorum: null }),
  targets: [],
};

test.each([
  ['an operation of a later mesh version', addition(operator('kim')), {}, 'in this mesh version'],
  ['a setting of a later mesh version', twoAdmins, {}, 'needs mesh version 2'],
  ['a host that is no member', restartOf('bob'), { host: aidOf('eve') }, 'where the request was made'],
])('a request with %s has no effect', (_, order, terms, why) => {
  const log = new ApprovalLog(electorateOf(THREE));
  expect(log.ask(requestOf('ada', order, terms))).toEqual([expect.stringContaining(why)]);
  expect(log.approvals.requests.size).toBe(0);
});

test('a veto cannot name a voter twice', () => {
  const log = new ApprovalLog(electorateOf(THREE));
  const entry = requestOf('ada', restartOf('bob'));
  log.ask(entry);
  const denial = decisionOf('bob', entry, false, true);
  const faultOf = (decisions) =>
    vetoFault(crypto, log.approvals, log.electorate, log.state(entry), { digest: entry.request.digest, decisions });
  expect(faultOf([denial])).toBeUndefined();
  expect(faultOf([denial, denial])).toBe('a voter is named twice');
});

test('an endorsement only confirms or cancels', () => {
  const signed = (action) =>
    decodeEndorsement(encodeEndorsement(signEndorsement(crypto, identityOf('ada').signKey, action, bytesFor('', 32))));
  expect(signed('confirm')).toMatchObject({ action: 'confirm' });
  expect(signed('ignore')).toBeUndefined();
});

test("an admin's second signature does not count as another admin's", () => {
  const log = new ApprovalLog(electorateOf(THREE, [], { version: 2 }));
  const { signKey } = identityOf('kim');
  const entry = requestOf('ada', restartOf('bob'));
  log.approvals = {
    ...log.approvals,
    operators: new Map([[hex(signKey.publicKey), { ...operator('kim'), key: signKey.publicKey }]]),
  };
  log.ask(entry);
  const confirm = () =>
    log.append(
      APPROVAL_ENTRIES.endorsement,
      encodeEndorsement(signEndorsement(crypto, signKey, 'confirm', entry.request.digest)),
    );
  expect([confirm(), confirm()]).toEqual([['confirmed'], [expect.stringContaining('already has this signature')]]);
});

test.each([
  ['reboot', 'bob', 'quorum'],
  ['reboot', 'guest', undefined],
  ['agent-restart', 'bob', undefined],
])('with a voter offline, the %s of %s waits for: %s', (operation, target, kind) => {
  const log = new ApprovalLog(electorateOf(THREE, ['guest'], { version: 2 }));
  const entry = requestOf('ada', { ...restartOf(target), operation });
  log.ask(entry);
  log.commit(entry, [decisionOf('ada', entry, true, true), decisionOf('bob', entry, true, true)]);
  const isUp = (aid) => hex(aid) !== hex(aidOf('cy'));
  expect(blockerOf(log.approvals, log.electorate, log.state(entry), isUp)?.kind).toBe(kind);
});

test.each([
  ["another's key", 1, operator('kim', '0'), 'already belongs to the operator 0'],
  ["another's name", 1, operator('0', 'kim'), 'already exists'],
  ['a full list', LIMITS.operatorsMax, operator('kim'), 'at most'],
])('no operator is added with %s', (_, length, added, why) => {
  const existing = Array.from({ length }, (_item, at) => operator(`${at}`));
  const operators = new Map(existing.map((each) => [hex(each.key), each]));
  expect(changeOperators(operators, addition(added))).toEqual(expect.stringContaining(why));
});

describe('an approved command', () => {
  const log = new ApprovalLog(electorateOf(THREE, ['guest', 'target'], { version: 2 }));
  const entry = requestOf('guest', restartOf('target'));
  log.ask(entry);
  log.commit(entry, [decisionOf('ada', entry, true, true), decisionOf('bob', entry)]);
  const stepWith = (knowledge) =>
    nextRolloutStep(log.approvals, {
      crypto,
      electorate: log.electorate,
      self: aidOf('target'),
      wall: WALL,
      sinceCertifiedMs: () => 0,
      isUp: () => true,
      isCancelled: () => false,
      isDoubted: () => false,
      fence: { term: 0, index: 0 },
      ...knowledge,
    });
  const without = (name) => ({
    electorate: { ...log.electorate, keyOf: (aid) => (is(name, aid) ? undefined : log.electorate.keyOf(aid)) },
  });
  const is = (name, aid) => hex(aid) === hex(aidOf(name));

  test('runs', () => {
    expect(stepWith({}).kind).toBe('execute');
  });

  test.each([
    ['its requester has left', without('guest'), 'is no longer a member'],
    ['an approver has left', without('bob'), 'is no longer a member'],
    ['its requester is contested', { isDoubted: (aid) => is('guest', aid) }, 'which requested it'],
    ['an approver is contested', { isDoubted: (aid) => is('bob', aid) }, 'which approved it'],
  ])('does not run once %s', (_, knowledge, why) => {
    expect(stepWith(knowledge)).toMatchObject({ kind: 'refuse', why: expect.stringContaining(why) });
  });
});
