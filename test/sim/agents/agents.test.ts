/** Whole agents in virtual time: the scripted scenarios, and about a minute of random seeds. */
import { afterAll, expect, test } from 'vitest';
import { Simulator } from './launch.ts';

const SEEDS = Array.from({ length: 30 }, (_, index) => index + 1);
const simulator = await Simulator.build();
afterAll(() => simulator.close());

async function expectPass(job) {
  const { violation, history } = await simulator.run(job);
  expect(violation, history.join('\n')).toBeUndefined();
}

const scenarios = (await simulator.scenarios()).filter((name) => !name.endsWith('(long)'));
test.each(scenarios)('%s', (scenario) => expectPass({ seed: 1, scenario }));

test.each(SEEDS)('seed %i', (seed) => expectPass({ seed }));

test('a seed replays exactly in a new process', async () => {
  const [used, fresh] = await Promise.all([1, 2].map(() => simulator.run({ seed: 31, isVerbose: true })));
  expect(fresh).toEqual(used);
});
