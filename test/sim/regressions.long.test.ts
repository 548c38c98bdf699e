import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { createNodeCrypto } from '#core/node/crypto.ts';
import { drawOptions, PROFILES } from './options.ts';
import { runTrace } from './run-trace.ts';

describe('seeds that failed once', () => {
  const lines = readFileSync(new URL('seeds.txt', import.meta.url), 'utf8').split('\n');
  for (const line of lines) {
    const [, name, seed, short, story] = /^(\S+) (\d+)( short)? {2}(.+)$/.exec(line) ?? [];
    const profile = PROFILES.find((known) => known === name);
    if (line === '' || line.startsWith('#')) continue;
    it(`${name} ${seed}: ${story}`, () => {
      expect(profile).toBeDefined();
      expect(
        runTrace(drawOptions(seed ?? '', short === undefined ? { profile } : { profile, steps: 10, jitter: true }))
          .violations,
      ).toEqual([]);
    });
  }

  it('H-24, 47396 with jitter: a handshake that was overtaken by a whole link is not taken for a memory that was put back', () => {
    expect(runTrace(drawOptions('47396', { steps: 10, jitter: true })).violations).toEqual([]);
  });
});

describe('the real cryptography in the place of the simulated', () => {
  for (const profile of PROFILES) {
    it(`${profile}: everything holds as well, and copies are noticed as well`, () => {
      const options = drawOptions('11', { profile, nodes: 3 });
      const simulated = runTrace(options);
      const real = runTrace(options, { crypto: createNodeCrypto() });
      expect(real.violations).toEqual([]);
      expect(Object.keys(real.steps).length).toBeGreaterThan(5);
      expect(real.outcomes.equivocations > 0).toBe(simulated.outcomes.equivocations > 0);
      expect(Object.keys(real.outcomes.clonePairs).length > 0).toBe(
        Object.keys(simulated.outcomes.clonePairs).length > 0,
      );
      expect('B5' in real.outcomes.breaks).toBe('B5' in simulated.outcomes.breaks);
    });
  }
});
