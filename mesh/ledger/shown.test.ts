import { describe, expect, test } from 'vitest';
import { encodeChange } from '#mesh/admission/entries.ts';
import { decideSeal } from '#mesh/admission/seal-rotations.ts';
import { sealEntry } from '#mesh/consensus/entry-codec.ts';
import type { SignKey } from '#core/crypto/crypto.ts';
import type { SignedObject } from '#mesh/hcth/signed-object.ts';
import { ROTATION_RANDOM_BYTES, rotateIdentity } from '#mesh/hcth/rotate-identity.ts';
import { bytesFor, crypto, identityOf } from '#test/kit/identities.ts';
import { TestLedger } from '#test/kit/ledgers.ts';
import { aidOf } from '#test/kit/meshes.ts';
import { decisionShown, entriesBehind } from './shown.ts';

const machines = { copy: bytesFor('copy', 32), original: bytesFor('original', 32) };
const settlement = { kind: 'settle', aid: aidOf('bob'), machines, by: aidOf('ada'), certificate: null } as const;

function shown(key: SignKey, voter = aidOf('ada')): SignedObject {
  const sealed = sealEntry(crypto, key, {
    index: 9,
    term: 1,
    at: 0,
    ...encodeChange(settlement),
    voter,
    previous: bytesFor('before', 32),
    key: { aid: aidOf('ada'), incarnation: 1, request: 1 },
  });
  return { body: sealed.bytes, sig: sealed.signature };
}

describe('a settlement shown outside the ledger', () => {
  test('H-42, A-40: of one voter it counts under its present key, and under no other', () => {
    const mesh = new TestLedger(['ada']);
    const judge = (object: SignedObject) => decisionShown(crypto, mesh.ledger, [object]);
    const former = identityOf('ada');
    expect(judge(shown(former.signKey))).toEqual(settlement);
    expect(judge(shown(crypto.signKey(bytesFor('stranger', 32))))).toBe(undefined);
    expect(judge(shown(former.signKey, aidOf('bob')))).toBe(undefined);
    const next = rotateIdentity(
      crypto,
      former.established,
      former.nextSeed!,
      former.signKey,
      bytesFor('rotation', ROTATION_RANDOM_BYTES),
    );
    if (next.kind !== 'rotated') throw new Error(next.why);
    mesh.decide(decideSeal(mesh.ledger.registry, next.identity.established)!);
    expect(judge(shown(former.signKey))).toBe(undefined);
    expect(judge(shown(next.identity.signKey))).toEqual(settlement);
  });

  test('Q-21: of three voters it takes the request and the approval of two; one alone settles nothing', () => {
    const mesh = new TestLedger(['ada', 'bob', 'cy', 'dee']);
    const behind = (): readonly SignedObject[] =>
      entriesBehind(mesh.ledger, (index) => mesh.entries[index - 1], mesh.entries.length);
    expect(decisionShown(crypto, mesh.ledger, [shown(identityOf('ada').signKey)])).toBe(undefined);
    mesh.certify('ada', settlement, ['ada', 'cy']);
    expect(decisionShown(crypto, mesh.ledger, behind())).toBe(undefined);
    expect(mesh.certify('ada', settlement, ['ada', 'cy', 'dee'])).toBe('settled, certified, done');
    const proof = behind();
    expect(proof).toHaveLength(2);
    // It fits into the frame in which a member refuses the copy.
    expect(proof.reduce((sum, { body, sig }) => sum + body.length + sig.length, 0)).toBeLessThan(3_000);
    expect(decisionShown(crypto, mesh.ledger, proof)).toEqual(settlement);
    expect(decisionShown(crypto, mesh.ledger, proof.slice(1))).toBe(undefined);
    expect(decisionShown(crypto, mesh.ledger, [shown(identityOf('ada').signKey), ...proof.slice(1)])).toBe(undefined);
  });
});
