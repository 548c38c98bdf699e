import { afterAll, expect, onTestFinished, test } from 'vitest';
import { createRng } from '#core/random/random.ts';
import { hasGlobalApp } from './global-plan.ts';
import { Simulator } from './launch.ts';
import { planOf } from './plan.ts';
import { REVERTED_FIXES } from './reverted-fixes.ts';

const ALL_SEEDS = Array.from({ length: 999 }, (_, index) => index + 1).filter((seed) => !hasGlobalApp(seed));
const whole = await Simulator.build();
afterAll(() => whole.close());

test.each(REVERTED_FIXES.filter(({ seeds }) => seeds.length > 0))(
  'a seed fails unless $fix ($commit)',
  async ({ seeds, suits, changes }) => {
    const broken = await Simulator.build(changes);
    onTestFinished(() => broken.close());
    const fails = async (simulator, seed) => (await simulator.run({ seed })).violation !== undefined;
    const suitable = ALL_SEEDS.filter((seed) => suits?.(planOf(createRng(`agents/${seed}`))));
    for (const seed of new Set([...seeds, ...suitable]))
      if ((await fails(broken, seed)) && !(await fails(whole, seed))) return;
    expect.unreachable('no seed noticed');
  },
);
