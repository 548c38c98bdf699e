import { describe, expect, test } from 'vitest';
import { hex } from '#core/bytes/bytes.ts';
import type { LedgerChange } from '#mesh/admission/entries.ts';
import { makeMembershipRecord } from '#mesh/admission/membership-record.ts';
import { approvalsDigest } from '#mesh/approvals/state.ts';
import { aidText } from '#mesh/hcth/identity-text.ts';
import { bytesFor, crypto, identityOf } from '#test/kit/identities.ts';
import { TestLedger } from '#test/kit/ledgers.ts';
import { aidOf, WALL } from '#test/kit/meshes.ts';
import { changeOf, governedAs, orderOf } from './governed.ts';
import { applyToLedger, foundLedger } from './ledger.ts';

const THREE = ['ada', 'bob', 'cy'];
const by = aidOf('ada');
const voterToken = {
  kind: 'token',
  tokenId: bytesFor('token', 8),
  expiresAt: WALL + 60_000,
  uses: 1,
  role: 'voter',
  label: null,
  hardware: null,
  by,
} as const;
const bar = (name: string, cause: 'owner' | 'equivocation' = 'owner') =>
  ({
    kind: 'bar',
    aid: aidOf(name),
    cause,
    evidence: bytesFor('proof', 32),
    binding: null,
    reason: 'gone',
    by,
    certificate: null,
  }) as const;
const forget = (name: string) => ({ kind: 'remove', aid: aidOf(name), how: 'forget', by }) as const;

/** A mesh of these founders in which `dee` is a member without a vote. */
function meshWithGuest(founders: readonly string[]): TestLedger {
  const mesh = new TestLedger(founders);
  const { established, signKey } = identityOf('ada');
  const record = makeMembershipRecord(crypto, signKey, {
    meshId: mesh.ledger.registry.mesh.id,
    aid: aidOf('dee'),
    establishment: identityOf('dee').established.head,
    role: 'member',
    name: 'dee',
    way: { kind: 'approval', by },
    voter: established.aid,
    at: WALL,
    basis: 1,
  });
  expect(mesh.decide({ kind: 'admit', record })).toBe('admitted');
  return mesh;
}

const GOVERNED: readonly (readonly [string, LedgerChange, string])[] = [
  ['removes a member', forget('dee'), 'removed'],
  ['lets a member leave that has not signed it', { ...forget('dee'), how: 'leave', by: aidOf('dee') }, ''],
  ['closes an identity', { kind: 'close', aid: aidOf('dee'), successor: null, by }, 'removed'],
  ['bars a member', bar('dee'), 'barred'],
  ['bars a member for a proof that it does not show', bar('dee', 'equivocation'), 'barred'],
  [
    'says which machine is a copy',
    {
      kind: 'settle',
      aid: aidOf('dee'),
      machines: { copy: bytesFor('a', 32), original: bytesFor('b', 32) },
      by,
      certificate: null,
    },
    'settled',
  ],
  ['opens the mesh to everybody', { kind: 'setting', admission: 'open' }, 'setting'],
  ['invites a voter', voterToken, 'invited'],
];

describe('Q-21: a leader alone', () => {
  test.each(GOVERNED)('%s: that changes nothing, on no node; two of three voters can', (_, change, effect) => {
    const mesh = meshWithGuest(THREE);
    const before = mesh.ledger.registry;
    expect(mesh.decide(change)).toMatch(/^void: it needs the approval of 2 of 3 voters/);
    expect({ ...mesh.ledger.registry, index: before.index }).toEqual(before);
    if (effect === '') return;
    expect(mesh.certify('ada', change, ['ada'])).toBe('void: 1 of 2 approvals');
    expect(mesh.certify('bob', change, ['cy', 'bob'])).toBe(`${effect}, certified, done`);
  });

  test.each(GOVERNED)('%s: where it is the only voter that stands, as in every ledger of the past', (_, change) => {
    expect(meshWithGuest(['ada']).decide(change)).not.toContain('void');
  });

  test('decides what it always has: invitations for members, names', () => {
    const mesh = meshWithGuest(THREE);
    expect(mesh.decide({ ...voterToken, role: 'member' })).toBe('invited');
    expect(mesh.decide({ kind: 'rename', aid: aidOf('dee'), name: 'attic' })).toBe('renamed');
  });

  test('Q-22: makes itself the only voter of the log, and has one voice of three as before', () => {
    const mesh = meshWithGuest(THREE);
    mesh.vote(['ada', 'bob']);
    mesh.vote(['ada']);
    expect(mesh.approvers).toEqual(THREE);
    expect(mesh.decide(forget('dee'))).toMatch(/^void: it needs the approval of 2 of 3/);
    expect(mesh.certify('ada', forget('dee'), ['ada'])).toBe('void: 1 of 2 approvals');
  });

  test('Q-22: gives votes to its friends, who are not heard', () => {
    const mesh = meshWithGuest(THREE);
    mesh.introduce('dee');
    mesh.vote([...THREE, 'dee']);
    expect(mesh.approvers).toEqual(THREE);
    expect(mesh.certify('ada', bar('bob'), ['ada', 'dee'])).toContain('is no voter');
  });
});

describe('Q-22: a say', () => {
  const votes = (operation: 'voter-add' | 'voter-remove', name: string) => ({
    operation,
    args: Uint8Array.of(0xc0),
    targets: [aidOf(name)],
  });

  test('comes with a vote that was approved, at once where it votes already, and goes the same way', () => {
    const mesh = meshWithGuest(THREE);
    mesh.introduce('dee');
    expect(mesh.approve(mesh.ask('ada', votes('voter-add', 'dee')), ['ada', 'bob'])).toBe('certified, done');
    expect(mesh.approvers).toEqual(THREE);
    mesh.vote([...THREE, 'dee']);
    expect(mesh.approvers).toEqual([...THREE, 'dee']);
    expect(mesh.approve(mesh.ask('ada', votes('voter-remove', 'dee')), ['ada', 'bob', 'cy'])).toBe('certified, done');
    expect(mesh.approvers).toEqual(THREE);
    mesh.vote([...THREE, 'dee']);
    expect(mesh.approvers).toEqual(THREE);
    expect(mesh.approve(mesh.ask('ada', votes('voter-add', 'dee')), ['ada', 'bob'])).toBe('certified, done');
    expect(mesh.approvers).toEqual([...THREE, 'dee']);
  });

  test('grows out of one voter by its word alone, and with the learners that it named while it was alone', () => {
    const mesh = meshWithGuest(['ada']);
    mesh.introduce('dee');
    expect(mesh.approve(mesh.ask('ada', votes('voter-add', 'dee')), ['ada'])).toBe('certified, done');
    mesh.vote(['ada'], ['dee']);
    expect(mesh.approvers).toEqual(['ada']);
    mesh.vote(['ada', 'dee']);
    expect(mesh.approvers).toEqual(['ada', 'dee']);
  });

  test('is lost with the membership', () => {
    const mesh = meshWithGuest(THREE);
    mesh.vote(['ada', 'bob']);
    expect(mesh.certify('ada', forget('cy'), ['ada', 'bob'])).toBe('removed, certified, done');
    expect(mesh.approvers).toEqual(['ada', 'bob']);
  });
});

describe('a certified decision', () => {
  test('Q-20: who leaves has signed it, and nobody else can', () => {
    const mesh = meshWithGuest(THREE);
    mesh.introduce('dee');
    const leave = { kind: 'remove', aid: aidOf('dee'), how: 'leave', by: aidOf('dee') } as const;
    mesh.ask('ada', orderOf(leave, 'member-leave'));
    expect(mesh.said).toBe('void: only the node itself can request this');
    mesh.ask('dee', orderOf(leave, 'member-leave'));
    expect(mesh.said).toBe('removed, requested, done');
  });

  test('changes nothing where its object is gone, and says so', () => {
    const mesh = meshWithGuest(THREE);
    const [first, second] = [1, 2].map(() => mesh.ask('ada', orderOf(forget('dee'), 'member-remove')));
    expect(mesh.approve(first!, ['ada', 'bob'])).toBe('removed, certified, done');
    expect(mesh.approve(second!, ['ada', 'bob'])).toMatch(/^void: .* is not a member, certified, stopped$/);
    expect([...mesh.ledger.approvals.requests.values()].map(({ phase }) => phase)).toEqual(['done', 'stopped']);
  });

  test('is one of the command that was approved, about its very target', () => {
    for (const [, change] of GOVERNED) {
      const operation = governedAs(change)!;
      const order = orderOf(change, operation);
      expect(changeOf(order)).toEqual(change);
      expect(
        changeOf({ ...order, operation: operation === 'member-bar' ? 'member-convict' : 'member-bar' }),
      ).toBeUndefined();
      expect(changeOf({ ...order, targets: [aidOf('eve')] })).toBeUndefined();
    }
  });

  test('is the same on every node that has the same entries', () => {
    const mesh = meshWithGuest(THREE);
    mesh.certify('ada', bar('dee'), ['bob', 'cy']);
    let again = foundLedger(mesh.ledger.registry.mesh);
    for (const { entry } of mesh.entries) again = applyToLedger(crypto, again, entry).ledger;
    expect(hex(approvalsDigest(crypto, again.approvals))).toBe(hex(approvalsDigest(crypto, mesh.ledger.approvals)));
    expect(again.registry.removed.get(aidText(aidOf('dee')))?.bar?.reason).toBe('gone');
  });
});

test('C-62: a leader gets no voter into quarantine by writing it down as a learner first', () => {
  const mesh = meshWithGuest(THREE);
  const suspend = (name: string): string =>
    mesh.decide({ kind: 'suspend', aid: aidOf(name), other: aidOf('eve'), tokenId: bytesFor('token', 8) });
  mesh.vote(['ada', 'bob'], ['cy']);
  expect([suspend('cy'), suspend('dee')]).toEqual(['void: a voter cannot be suspended', 'suspended']);
});
