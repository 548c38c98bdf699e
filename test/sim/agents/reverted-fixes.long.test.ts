import { expect, onTestFinished, test } from 'vitest';
import { Simulator } from './launch.ts';
import { REVERTED_FIXES } from './reverted-fixes.ts';

const OTHER_SEEDS = Array.from({ length: 200 }, (_, index) => index + 1);

test.each(REVERTED_FIXES.filter(({ seeds }) => seeds.length > 0))(
  'a seed fails unless $fix ($commit)',
  async ({ seeds, changes }) => {
    const [broken, whole] = await Promise.all([Simulator.build(changes), Simulator.build()]);
    onTestFinished(() => [broken, whole].forEach((simulator) => simulator.close()));
    const fails = async (simulator, seed) => (await simulator.run({ seed })).violation !== undefined;
    for (const seed of [...seeds, ...OTHER_SEEDS])
      if ((await fails(broken, seed)) && !(await fails(whole, seed))) return;
    expect.unreachable('no seed noticed');
  },
  1_200_000,
);
