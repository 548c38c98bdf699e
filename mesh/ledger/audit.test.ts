import { expect, test } from 'vitest';
import { encodeRepair, REPAIR_KIND } from '#mesh/admission/repair-record.ts';
import { packEntry, sealEntry } from '#mesh/consensus/entry-codec.ts';
import { ProposalTable } from '#mesh/consensus/proposal-table.ts';
import { DIGEST_ENTRY, encodeNamedState } from '#mesh/consensus/snapshot/named-state.ts';
import {
  encodeProposals,
  encodeSnapshot,
  packSnapshot,
  signSnapshot,
  snapshotDigest,
} from '#mesh/consensus/snapshot/snapshot.ts';
import { aidText } from '#mesh/hcth/identity-text.ts';
import { bytesFor, crypto, identityOf } from '#test/kit/identities.ts';
import { TestLedger } from '#test/kit/ledgers.ts';
import { aidOf } from '#test/kit/meshes.ts';
import { auditLog } from './audit.ts';
import { encodeLedger, foundedBy } from './ledger-state.ts';
import { repaired } from './repaired.ts';

/** `bob` is a member, `cy` an observer, and `eve` has a record but was never admitted. */
function logWith(edit = (_log) => {}) {
  const log = new TestLedger(['ada'], 2);
  log.admit('bob');
  log.admit('cy', { role: 'observer' });
  edit(log);
  return log;
}

const plain = logWith();
const [genesis, admission] = plain.entries;
const resealed = (fields, by = 'ada') => sealEntry(crypto, identityOf(by).signKey, { ...genesis.entry, ...fields });

function repairedBy(name) {
  return logWith((log) => {
    const heir = identityOf(name).established;
    const voters = [aidOf('ada')];
    const body = encodeRepair({ heir, membership: log.recordOf(name), voters, lost: voters, reason: '' });
    log.leader = name;
    log.append(REPAIR_KIND, body);
  }).records;
}

function snapshotBytes(first, ledger = plain.ledger) {
  return encodeSnapshot({
    base: { index: 3, term: 1, digest: plain.entries[2].digest },
    config: foundedBy(plain.ledger.registry.mesh),
    proposals: encodeProposals(new ProposalTable()),
    kept: [first],
    form: 2,
    state: encodeLedger(ledger),
  });
}

/** A snapshot that no voter has signed. */
function snapshotKeeping(first) {
  return [packSnapshot({ bytes: snapshotBytes(first), proof: [] })];
}

/** A snapshot whose digest the only voter has signed and committed. */
function committedSnapshotOf(ledger) {
  const bytes = snapshotBytes(genesis, ledger);
  const digest = snapshotDigest(crypto, bytes);
  const signature = signSnapshot(crypto, identityOf('ada').signKey, ledger.registry.mesh.id, digest);
  const words = [{ voter: aidText(aidOf('ada')), signature }];
  const { entries } = logWith((log) =>
    log.append(DIGEST_ENTRY, encodeNamedState({ index: 3, form: 2, digest, words })),
  );
  return [packSnapshot({ bytes, proof: entries.slice(3) })];
}

test('the audit accepts a whole log, also after a repair by a member', () => {
  expect(auditLog(crypto, plain.records)).toMatchObject({ kind: 'holds', entries: 3 });
  expect(auditLog(crypto, repairedBy('bob'))).toMatchObject({ kind: 'holds', entries: 4 });
});

test('the audit accepts a log that starts at a committed snapshot', () => {
  expect(auditLog(crypto, committedSnapshotOf(plain.ledger))).toMatchObject({ kind: 'holds', entries: 4 });
});

test.each([
  ['no genesis', plain.records.slice(1), 1, 'a log begins with its genesis'],
  ['a damaged genesis', [packEntry(resealed({ body: bytesFor('', 40) }))], 1, 'genesis'],
  ['a removed entry', plain.records.toSpliced(1, 1), 2, 'removed or inserted'],
  [
    "an entry with a stranger's signature",
    [plain.records[0], packEntry(resealed(admission.entry, 'eve'))],
    2,
    'edited',
  ],
  ['bytes that are no entry', [...plain.records, bytesFor('', 40)], 4, 'does not decode'],
  ['an unknown entry', logWith((log) => log.append('later', new Uint8Array(0))).records, 4, 'upgrade required'],
  ['a repair by an observer', repairedBy('cy'), 4, 'cy is observer and cannot vote'],
  ['a repair by a stranger', repairedBy('eve'), 4, 'the repairing node is not a member'],
  ['a snapshot without the genesis', snapshotKeeping(admission), 1, 'a snapshot that has kept it'],
  ['a snapshot with a damaged genesis', snapshotKeeping(resealed({ body: bytesFor('', 40) })), 1, 'genesis'],
  ['a snapshot that was not committed', snapshotKeeping(genesis), 1, 'the snapshot is invalid'],
  ['a snapshot of a later mesh version', committedSnapshotOf({ ...plain.ledger, version: 99 }), 1, 'another version'],
])('the audit finds %s', (_, records, index, why) => {
  expect(auditLog(crypto, records)).toEqual({ kind: 'broken', index, why: expect.stringContaining(why) });
});

test('a repair under keys that the ledger does not know changes nothing', () => {
  const heir = identityOf('bob').established;
  const body = encodeRepair({ heir, membership: plain.recordOf('bob'), voters: [], lost: [], reason: '' });
  const { registry } = plain.ledger;
  const text = aidText(heir.aid);
  const members = new Map(registry.members).set(text, {
    ...registry.members.get(text),
    establishment: bytesFor('', 32),
  });
  const before = { ...plain.ledger, registry: { ...registry, members } };
  expect(repaired(crypto, before, { index: 4, body, at: 0 })).toEqual(expect.stringContaining('has other keys'));
});
