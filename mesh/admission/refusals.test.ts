import { describe, expect, test } from 'vitest';
import { encodeFields } from '#mesh/hcth/fields.ts';
import { aidText } from '#mesh/hcth/identity-text.ts';
import { bytesFor, crypto, identityOf } from '#test/kit/identities.ts';
import { TestLedger } from '#test/kit/ledgers.ts';
import { aidOf, meshOf, TestMesh, WALL } from '#test/kit/meshes.ts';
import { applyDecision } from './apply-entry.ts';
import { encodeChange } from './entries.ts';
import { verifyGenesis } from './genesis.ts';
import { ADMISSION_LIMITS as LIMITS } from './limits.ts';
import { decideClosing } from './membership-changes.ts';
import { meshNameFault } from './names.ts';
import { judgePresentedRecord } from './presented-record.ts';
import { encodeRepair, REPAIR_KIND } from './repair-record.ts';
import { VoterLog } from './voter-log.ts';
import { verifyMembership } from './welcome.ts';

const [ada, bob, eve] = ['ada', 'bob', 'eve'].map(aidOf);
const log = new TestLedger(['ada'], 2);
log.admit('bob');
const { registry } = log.ledger;

function apply(change, before = registry) {
  return applyDecision(crypto, before, change, { index: 9, at: WALL, kind: change.kind, body: new Uint8Array(0) });
}

function withMember(aid, fields) {
  const text = aidText(aid);
  return { ...registry, members: new Map(registry.members).set(text, { ...registry.members.get(text), ...fields }) };
}

const token = (number) => ({
  kind: 'token',
  tokenId: bytesFor(`token ${number}`, 8),
  expiresAt: WALL + 60_000,
  uses: 1,
  role: 'member',
  label: null,
  hardware: null,
  by: ada,
});
const ban = (aid, binding = null) => ({
  kind: 'bar',
  aid,
  cause: 'owner',
  evidence: null,
  binding,
  reason: '',
  by: ada,
});
const founderRecord = (name) => ({ kind: 'admit', record: log.recordOf(name, { way: { kind: 'genesis' } }) });
const promotion = (more) => ({ kind: 'promote', record: log.recordOf('bob', { way: { kind: 'open' }, ...more }) });
const keysOfBob = { kind: 'voter', aid: bob, events: identityOf('bob').established.events };

const suspended = withMember(bob, { suspended: { other: eve, tokenId: bytesFor('token', 8), since: WALL } });
const revocation = { kind: 'token-revoke', tokenId: token(0).tokenId, by: ada };
const closed = { ...registry, admission: 'closed' };
const quarantined = withMember(bob, { role: 'quarantine' });
const full = { ...registry, removed: new Map(Array.from({ length: LIMITS.identitiesMax }, (_, at) => [`${at}`, {}])) };
const invited = Array.from({ length: LIMITS.tokensOpenMax }).reduce(
  (before, _, number) => apply(token(number), before).registry,
  registry,
);

test.each([
  ['verifies a suspended member', { kind: 'verify', aid: bob, by: ada }, suspended, 'also used the invitation'],
  ['verifies on behalf of a stranger', { kind: 'verify', aid: bob, by: eve }, quarantined, 'is not verified itself'],
  ['repeats an invitation', token(0), invited, 'exists already'],
  ['revokes an invitation twice', revocation, apply(revocation, invited).registry, 'already revoked'],
  ['invites to a closed mesh', token(0), closed, 'the mesh is closed'],
  ['admits to a closed mesh', { kind: 'admit', record: log.recordOf('eve') }, closed, 'the mesh is closed'],
  ["shows another's keys", { ...keysOfBob, events: identityOf('eve').established.events }, registry, 'not its own'],
  ['opens too many invitations', token('more'), invited, 'invitations are open'],
  ['calls a later member a founder', founderRecord('bob'), withMember(bob, { record: null }), 'is not a founder'],
  ["replaces a founder's record", founderRecord('ada'), apply(founderRecord('ada')).registry, 'has its record'],
  ['admits beyond the limit of identities', { kind: 'admit', record: log.recordOf('eve') }, full, 'members in all'],
  ['bans a stranger beyond that limit', ban(eve), full, 'no more are remembered'],
  ['promotes to voter', promotion({ role: 'voter' }), quarantined, 'from quarantine to member'],
  ['promotes by approval', promotion({ way: { kind: 'approval', by: ada } }), quarantined, 'from quarantine to member'],
  ['lets a suspended member sign', keysOfBob, suspended, 'bob is suspended'],
  ['shows replaced keys', keysOfBob, withMember(bob, { establishment: bytesFor('newer', 32) }), 'the ledger knows'],
])('an entry that %s changes nothing', (_, change, before, why) => {
  const applied = apply(change, before);
  expect(applied.effect).toMatchObject({ kind: 'void', why: expect.stringContaining(why) });
  expect(applied.registry).toBe(before);
});

test.each([
  ['is too large', new Uint8Array(LIMITS.genesisBytesMax + 1), 'exceeds the limit'],
  ['lacks its signatures', encodeFields({ b: new Uint8Array(1) }), 'the genesis does not decode: '],
])('a genesis that %s is refused', (_, bytes, why) => {
  expect(verifyGenesis(crypto, bytes)).toEqual({ kind: 'bad', why: expect.stringContaining(why) });
});

test('a mesh is not founded with an invalid name', () => {
  const name = 'a'.repeat(1_000);
  expect(() => meshOf(['ada'], { name })).toThrow(new Error(meshNameFault(name)));
});

test('a welcome to another mesh than the one that was looked for is refused', () => {
  const expected = { self: identityOf('bob').established, meshId: null, pins: [], host: null };
  const verdictFor = (meshTag) =>
    verifyMembership(crypto, registry.mesh.bytes, log.recordOf('bob'), { ...expected, meshTag });
  expect([registry.mesh.tag, bytesFor('', 8)].map(verdictFor)).toMatchObject([
    { kind: 'welcome' },
    { code: 'MESH_MISMATCH' },
  ]);
});

test('a closed identity cannot be its own successor', () => {
  expect(decideClosing(registry, bob, eve, ada).kind).toBe('remove');
  expect(decideClosing(registry, bob, bob, ada)).toMatchObject({ kind: 'refuse', why: 'bob cannot replace itself' });
});

describe('another identity on a banned machine', () => {
  const { established } = identityOf('eve');
  const banned = apply(ban(bob, established.binding)).registry;
  const refusal = { kind: 'refuse', code: 'IDENTITY_BARRED', why: expect.stringContaining('the machine of bob') };

  test('is not admitted', () => {
    const mesh = new TestMesh('open');
    mesh.registry = { ...mesh.registry, removed: banned.removed };
    expect(mesh.judge('eve', { kind: 'request' })).toMatchObject(refusal);
  });

  test('cannot connect with a valid membership record', () => {
    expect(judgePresentedRecord(crypto, registry, established, log.recordOf('eve')).kind).toBe('member');
    expect(judgePresentedRecord(crypto, banned, established, log.recordOf('eve'))).toMatchObject(refusal);
  });
});

test("a repair is valid only under its heir's own name", () => {
  const heir = identityOf('bob').established;
  const body = encodeRepair({ heir, membership: log.recordOf('bob'), voters: [ada], lost: [ada], reason: '' });
  const keyFor = (voter) => new VoterLog(crypto, registry.mesh.founders).keyInWhole({ kind: REPAIR_KIND, body, voter });
  expect(keyFor(bob)).toEqual(heir.signKey);
  expect(keyFor(eve)).toBeUndefined();
});

test.each([
  ['voter', identityOf('bob').established.signKey],
  ['rotate', undefined],
])("only a voter entry lets a member sign the log: a %s entry with the member's key log", (kind, key) => {
  const signers = new VoterLog(crypto, registry.mesh.founders);
  signers.took({ ...encodeChange({ ...keysOfBob, kind }), voter: ada });
  expect(signers.keyOf(aidText(bob))).toEqual(key);
});
