/** The scenarios that take too long for every run. */
import { afterAll, expect, test } from 'vitest';
import { Simulator } from './launch.ts';

const simulator = await Simulator.build();
afterAll(() => simulator.close());

const scenarios = (await simulator.scenarios()).filter((name) => name.endsWith('(long)'));
test.each(scenarios)('%s', async (scenario) => {
  const { violation, history } = await simulator.run({ seed: 1, scenario });
  expect(violation, history.join('\n')).toBeUndefined();
});
