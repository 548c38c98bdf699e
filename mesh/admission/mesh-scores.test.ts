import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { bytesFor, crypto, identityOf } from '#test/kit/identities.ts';
import { aidOf, meshOf, WALL } from '#test/kit/meshes.ts';
import { applyEntry, foundRegistry } from './apply-entry.ts';
import { meshScoreOf } from './mesh-scores.ts';
import { withVoters, type Registry } from './registry.ts';
import { makeScoreReport, readScoreReport, type ScoreReport } from './score-report.ts';
import { verifyGenesis } from './genesis.ts';
import { fromHex, hex } from '#core/bytes/bytes.ts';
import vectors from '#test/vectors/admission/scores.json' with { type: 'json' };
import { aidText } from '#mesh/hcth/identity-text.ts';

const NAMES = ['ada', 'bob', 'cy', 'dee', 'eve'] as const;
const mesh = meshOf(NAMES);
const textOf = (name: string): string => aidText(aidOf(name));

/** What a voter says of members, in ten-thousandths. */
function said(
  voter: string,
  scores: Readonly<Record<string, number>>,
  more: Partial<ScoreReport> = {},
  signer = voter,
): Uint8Array {
  return makeScoreReport(crypto, identityOf(signer).signKey, {
    meshId: mesh.id,
    by: aidOf(voter),
    incarnation: 1,
    serial: 1,
    scores: Object.entries(scores).map(([name, score]) => ({ aid: aidOf(name), score })),
    ...more,
  });
}

function after(
  registry: Registry,
  ...reports: readonly Uint8Array[]
): { readonly registry: Registry; readonly whys: readonly string[] } {
  const whys: string[] = [];
  let folded = registry;
  for (const body of reports) {
    const applied = applyEntry(crypto, folded, {
      index: folded.index + 1,
      kind: 'scores',
      body,
      at: WALL + folded.index,
    });
    folded = applied.registry;
    if (applied.effect.kind === 'void') whys.push(applied.effect.why);
  }
  return { registry: folded, whys };
}

describe('the vectors of scores', () => {
  const verdict = verifyGenesis(crypto, fromHex(vectors.genesis)!, fromHex(vectors.meshId)!);
  if (verdict.kind === 'bad') throw new Error(verdict.why);
  const founded = foundRegistry(verdict.mesh);

  test.each(vectors.accepted)('T-29: $name', ({ hex: bytes, value }) => {
    const { said: report } = readScoreReport(fromHex(bytes)!)!;
    const { by, incarnation, serial, scores } = report;
    expect({
      by: hex(by),
      incarnation,
      serial,
      scores: Object.fromEntries(scores.map(({ aid, score }) => [hex(aid), score])),
    }).toEqual(value);
    expect(after(founded, fromHex(bytes)!).whys).toEqual([]);
  });

  test.each(vectors.refused)('T-29: $name is refused', ({ hex: bytes, error }) => {
    expect(after(founded, fromHex(bytes)!).whys).toEqual([expect.stringContaining(error)]);
  });
});

describe('T-29: the mesh score', () => {
  test('is the lower median of what the present voters say, the member itself excepted', () => {
    const { registry } = after(
      foundRegistry(mesh),
      said('ada', { eve: 9_000, ada: 10_000 }),
      said('bob', { eve: 2_000 }),
      said('cy', { eve: 5_000 }),
    );
    expect(meshScoreOf(registry, textOf('eve'))).toBe(5_000);
    expect(meshScoreOf(registry, textOf('ada')), 'nobody scores itself').toBe(null);
    expect(
      meshScoreOf(after(registry, said('dee', { eve: 9_000 })).registry, textOf('eve')),
      'the lower of the two in the middle',
    ).toBe(5_000);
    expect(
      meshScoreOf(withVoters(registry, ['ada', 'bob'].map(textOf), WALL), textOf('eve')),
      'who votes no more says nothing',
    ).toBe(2_000);
  });

  test('fewer than half of the voters cannot move it out of what the honest ones say', async () => {
    const score = fc.integer({ min: 0, max: 10_000 });
    await fc.assert(
      fc.property(fc.tuple(score, score, score), score, (honest, lie) => {
        const { registry } = after(
          foundRegistry(mesh),
          ...[lie, ...honest].map((ada, at) => said(NAMES[at + 1] ?? '', { ada })),
        );
        const counted = meshScoreOf(registry, textOf('ada')) ?? Number.NaN;
        expect(counted).toBeGreaterThanOrEqual(Math.min(...honest));
        expect(counted).toBeLessThanOrEqual(Math.max(...honest));
      }),
      { numRuns: 20 },
    );
  });

  test('a report is signed by the voter that it names, of this mesh, and newer than the one before', () => {
    const first = after(foundRegistry(mesh), said('ada', { eve: 9_000 }, { incarnation: 3, serial: 7 }));
    const refused = [
      said('ada', { eve: 1 }, { incarnation: 4 }, 'bob'),
      said('ada', { eve: 1 }, { incarnation: 4, meshId: bytesFor('another mesh', 32) }),
      said('ada', { eve: 1 }, { incarnation: 3, serial: 7 }),
      said('ada', { eve: 1 }, { incarnation: 2, serial: 9 }),
      said('kim', { eve: 1 }),
      Uint8Array.of(1, 2, 3),
    ];
    const { registry, whys } = after(first.registry, ...refused);
    expect(whys).toHaveLength(refused.length);
    expect(registry.scores).toEqual(first.registry.scores);
    expect(meshScoreOf(after(registry, said('ada', { eve: 1 }, { incarnation: 4 })).registry, textOf('eve'))).toBe(1);
  });

  test('remembers when it fell, and not when it rose', () => {
    const risen = after(
      foundRegistry(mesh),
      said('ada', { eve: 5_000 }),
      said('ada', { eve: 9_000 }, { serial: 2 }),
    ).registry;
    expect(risen.scores.fellAt.size).toBe(0);
    const fallen = after(risen, said('ada', { eve: 6_000 }, { serial: 3 })).registry;
    expect(fallen.scores.fellAt.get(textOf('eve'))).toBe(WALL + risen.index);
  });
});
