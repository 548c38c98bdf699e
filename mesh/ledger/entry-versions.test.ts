import { expect, test } from 'vitest';
import { hex } from '#core/bytes/bytes.ts';
import { decodeStructure, encodeStructure } from '#core/msgpack/structure.ts';
import { encodeFields } from '#mesh/hcth/fields.ts';
import { bytesFor } from '#test/kit/identities.ts';
import { TestLedger } from '#test/kit/ledgers.ts';
import { aidOf } from '#test/kit/meshes.ts';
import { encodeVersionEntry, VERSION_ENTRY } from './entry-versions.ts';
import { decodeLedger, encodeLedger } from './ledger-state.ts';

test('an unknown entry halts the ledger: nothing behind it is applied', () => {
  const mesh = new TestLedger(['ada']);
  mesh.append('from-the-future', Uint8Array.of(1));
  mesh.decide({ kind: 'setting', admission: 'closed' });
  expect(mesh.ledger).toMatchObject({
    halted: expect.stringContaining('entry 2'),
    registry: { index: 1, admission: 'approve' },
  });
});

test('a new entry kind waits for its mesh version', () => {
  const mesh = new TestLedger(['ada']);
  expect(mesh.append('store', Uint8Array.of(1)).refused).toContain('needs mesh version 2');
  expect(mesh.append(VERSION_ENTRY, encodeVersionEntry(2).body).ledger).toMatchObject({ version: 2, halted: null });
});

test('a revocation with an unknown field still revokes', () => {
  const mesh = new TestLedger(['ada']);
  const tokenId = bytesFor('invitation', 8);
  const by = aidOf('ada');
  mesh.decide({ kind: 'token', tokenId, by, expiresAt: 2 ** 50, uses: 1, role: 'member', label: null, hardware: null });
  mesh.append('token-revoke', encodeFields({ t: tokenId, b: by, note: 'lost' }));
  expect(mesh.ledger.registry.tokens.get(hex(tokenId))?.revokedAt).toBe(mesh.at);
});

test('a newer snapshot opens halted with its members, and a malformed one does not open', () => {
  const { ledger } = new TestLedger(['ada', 'bob'], 2);
  const stored = decodeStructure(encodeLedger(ledger)) as object;
  const open = (changes: object) => decodeLedger(ledger.registry.mesh, encodeStructure({ ...stored, ...changes }));
  expect(open({ version: 99, pools: [1] })).toMatchObject({
    halted: expect.stringContaining('99'),
    registry: { members: ledger.registry.members },
  });
  for (const key of Object.keys(stored)) expect(open({ [key]: 'wrong' }), key).toBeUndefined();
});

test('no damaged byte makes the snapshot reader throw', () => {
  const { ledger } = new TestLedger(['ada'], 2);
  const bytes = encodeLedger(ledger);
  for (const [at, byte] of bytes.entries())
    expect(() => decodeLedger(ledger.registry.mesh, bytes.with(at, byte ^ (1 << (at % 8))))).not.toThrow();
});
