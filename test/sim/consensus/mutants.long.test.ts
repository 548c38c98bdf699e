import { describe, expect, it } from 'vitest';
import { breakRule, MUTANTS } from './mutants.ts';

/** Searched in order, because any change to the protocol or the generator moves a fault to other seeds. */
const SEEDS = Array.from({ length: 1_000 }, (_, index) => index + 1);

describe('the simulator sees a broken machine', () => {
  it('the bundled machine with nothing broken passes', async () => {
    const whole = await breakRule(undefined, 'mixed');
    expect(whole.run(3).violations).toEqual([]);
  });

  for (const mutant of MUTANTS) {
    it(`${mutant.rule}: ${mutant.name}`, async () => {
      const broken = await breakRule(mutant, mutant.class);
      const isNoticed = (seed) => broken.run(seed).violations.some(({ checker }) => mutant.checkers.includes(checker));
      expect(SEEDS.find(isNoticed)).toBeDefined();
    });
  }
});
