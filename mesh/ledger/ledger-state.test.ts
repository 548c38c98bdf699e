import { expect, test } from 'vitest';
import { hex } from '#core/bytes/bytes.ts';
import { crypto, bytesFor } from '#test/kit/identities.ts';
import { TestLedger } from '#test/kit/ledgers.ts';
import { aidOf } from '#test/kit/meshes.ts';
import { applyToLedger } from './ledger.ts';
import { decodeLedger, encodeLedger, outlives } from './ledger-state.ts';
import { entriesBehind } from './shown.ts';

const machines = { copy: bytesFor('copy', 32), original: bytesFor('original', 32) };

/** A little of everything: rules, voters, a settlement, a request that waits. */
function lived(): TestLedger {
  const mesh = new TestLedger(['ada', 'bob', 'cy', 'dee']);
  mesh.introduce('eve');
  mesh.decide({ kind: 'rename', aid: aidOf('cy'), name: 'cellar' });
  mesh.certify('ada', { kind: 'settle', aid: aidOf('bob'), machines, by: aidOf('ada'), certificate: null }, [
    'ada',
    'cy',
    'dee',
  ]);
  mesh.certify('bob', { kind: 'setting', admission: 'closed' }, ['ada', 'cy', 'dee']);
  mesh.ask('cy', { operation: 'policy-set', args: new Uint8Array(3), targets: [] });
  return mesh;
}

test('C-49: a ledger survives as bytes, and goes on as if nothing had been', () => {
  const { ledger, entries } = lived();
  const read = decodeLedger(ledger.registry.mesh, encodeLedger(ledger))!;
  expect(encodeLedger(read)).toEqual(encodeLedger(ledger));
  expect([...read.registry.members.values()].map(({ name }) => name)).toEqual(
    [...ledger.registry.members.values()].map(({ name }) => name),
  );
  const next = { ...entries.at(-1)!.entry, index: entries.length + 1, kind: 'raft-noop', body: new Uint8Array(0) };
  expect(encodeLedger(applyToLedger(crypto, read, next).ledger)).toEqual(
    encodeLedger(applyToLedger(crypto, ledger, next).ledger),
  );
});

test('C-49: what outlives a snapshot: who signs, what waits, and a settlement with what proves it', () => {
  const { ledger, entries } = lived();
  const kept = entries.filter(({ entry }) => outlives(ledger)(entry));
  expect(kept.map(({ entry }) => entry.kind)).toEqual([
    'genesis',
    'voter',
    'approval-request',
    'approval-commit',
    'approval-request',
  ]);
  const settled = ledger.registry.settled.get(hex(machines.copy))!.index;
  const proof = entriesBehind(ledger, (index) => kept.find(({ entry }) => entry.index === index), settled);
  expect(proof).toHaveLength(2);
  expect(proof).toEqual(entriesBehind(ledger, (index) => entries[index - 1], settled));
});

test('a version 1 ledger has the bytes that version 1 agents compute', () => {
  expect({ form: lived().ledger.version, digest: hex(crypto.sha256(encodeLedger(lived().ledger))) })
    .toMatchInlineSnapshot(`
    {
      "digest": "49c4d81ce08fcb532f24fa5c7aecb8767523dc6dd68cf9671cfc14e19d1f21bf",
      "form": 1,
    }
  `);
});

test('invitations, too, have the form that they had: the oldest closed ones forgotten, the others in order', () => {
  const mesh = new TestLedger(['ada']);
  for (let at = 0; at < 1_030; at += 1) {
    const names = { tokenId: bytesFor(`invitation ${at}`, 8), by: aidOf('ada') };
    mesh.decide({ kind: 'token', ...names, expiresAt: 2 ** 50, uses: 1, role: 'member', label: null, hardware: null });
    if (at % 5 !== 0) mesh.decide({ kind: 'token-revoke', ...names });
  }
  const bytes = encodeLedger(mesh.ledger);
  const read = decodeLedger(mesh.ledger.registry.mesh, bytes)!;
  expect([0, 1, 1_029].map((at) => read.registry.tokens.has(hex(bytesFor(`invitation ${at}`, 8))))).toEqual([
    true,
    false,
    true,
  ]);
  expect(hex(encodeLedger(read))).toBe(hex(bytes));
  expect(hex(crypto.sha256(bytes))).toMatchInlineSnapshot(
    `"1d23775e7fba1137f746f35fcdcbe204c6a2f214a3f4e1a4a865d3c5ce80895d"`,
  );
});
