/**
 * Calls every method of every contract as each kind of principal, on simulated machines, and compares what happened with the security
 * model (docs/internals/authority.md). `ROBONET_EFFECTS=FEATURE` runs one feature's examples.
 */
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { methods, strayExamples } from './effects/methods.ts';
import { IS_FULL_RUN } from './kit/effort.ts';
import { Simulator } from './sim/agents/launch.ts';

const selection = process.env['ROBONET_EFFECTS'] ?? (IS_FULL_RUN ? 'all' : 'sample');

test('every method has an example', () => {
  const missing = methods
    .filter(({ examples }) => examples.length === 0)
    .map(
      ({ feature, section, name }) =>
        `Add a line '${name}': VALID_INPUT to \`export const ${section}\` in test/effects/examples/${feature}.ts.`,
    );
  expect(missing, 'test/effects/example.ts lists the options of an example').toEqual([]);
});

test('every example has a method', () => expect(strayExamples).toEqual([]));

describe('no call has an effect that the security model forbids', { timeout: 1_800_000 }, () => {
  let simulator: Simulator;
  beforeAll(async () => {
    simulator = await Simulator.build([], [join(import.meta.dirname, 'effects/scenarios.ts')]);
  });
  afterAll(() => simulator.close());

  test.each([1, 3])('with %i voters', async (voters) => {
    const { violation } = await simulator.run({ seed: 1, scenario: `scenarios: ${selection} with ${voters}` });
    expect(violation?.text.split('\n') ?? []).toEqual([]);
  });
});
