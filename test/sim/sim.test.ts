import { describe, expect, it } from 'vitest';
import { drawOptions, PROFILES, type Profile } from './options.ts';
import { Report } from './report.ts';
import { runTrace } from './run-trace.ts';
import { STEPS } from './workload.ts';

const isShort = process.env['ROBONET_SKIP_LONG_TESTS'] === '1';
/** Per class. `npm run sim` runs as many as one likes. */
const SEEDS = isShort ? 4 : 9;
const SEEDS_RUN_TWICE = isShort ? 1 : 2;
/** Seeds with rare events. In 16 a liar slanders a peer. In 140 a node probes a relay while it handles the end of that relay's link. */
const MORE: Partial<Record<Profile, readonly number[]>> = { liar: [16], partition: [140] };
const total = new Report();

for (const profile of PROFILES) {
  describe(`traces of the class ${profile}`, () => {
    for (const seed of [...Array.from({ length: SEEDS }, (_, index) => index + 1), ...(MORE[profile] ?? [])]) {
      it(`seed ${seed}: everything holds${seed <= SEEDS_RUN_TWICE ? ', and a second run is the same to the byte' : ''}`, () => {
        const options = drawOptions(String(seed), { profile });
        const result = runTrace(options);
        expect(result.violations).toEqual([]);
        if (seed <= SEEDS_RUN_TWICE) expect(runTrace(options).hash).toBe(result.hash);
        total.add(result);
      });
    }
  });
}

it('there were faults of every kind, and consequences of every kind that should have any', () => {
  const sum = (part: 'steps' | 'breaks' | 'clonePairs' | 'sums', name: string, profile?: Profile): number =>
    Object.entries(total.classes).reduce(
      (count, [of, report]) => count + (profile === undefined || of === profile ? (report[part][name] ?? 0) : 0),
      0,
    );
  expect(STEPS.filter((kind) => sum('steps', kind) === 0)).toEqual([]);
  expect(sum('sums', 'writesLost')).toBeGreaterThan(0);
  expect(sum('sums', 'framesHeld', 'partition')).toBeGreaterThan(0);
  expect(sum('breaks', 'B1', 'power-cut')).toBeGreaterThan(0);
  expect(sum('breaks', 'B2', 'restore') + sum('breaks', 'B3', 'restore')).toBeGreaterThan(0);
  expect(sum('breaks', 'B4', 'clone')).toBeGreaterThan(0);
  expect(sum('clonePairs', 'contested-at-peer', 'clone')).toBeGreaterThan(0);
  // In these classes nobody has ever said two things in one place, and nobody was convicted of it.
  for (const profile of ['power-cut', 'restore', 'clone', 'partition'] as const) {
    expect(sum('sums', 'equivocations', profile)).toBe(0);
    expect(sum('breaks', 'B5', profile)).toBe(0);
  }
});

it('reports of two runs add up to that of both', () => {
  const first = new Report();
  const second = new Report();
  const both = new Report();
  for (const seed of ['1', '2', '3', '4']) {
    const result = runTrace(drawOptions(seed, { nodes: 3 }));
    both.add(result);
    (Number(seed) < 3 ? first : second).add(result);
  }
  first.include(second);
  expect(first.traces).toBe(4);
  expect(first.lines()).toEqual(both.lines());
});
