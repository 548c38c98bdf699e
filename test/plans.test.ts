/**
 * Plans and makes every declared change on simulated machines, and compares each plan with what `status` reports
 * afterwards (docs/internals/changes.md). `ROBONET_PLANS=FEATURE` runs one feature's changes.
 */
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { Simulator } from './sim/agents/launch.ts';

const simulator = await Simulator.build([], [join(import.meta.dirname, 'plans/scenarios.ts')]);
afterAll(() => simulator.close());

test(
  'every plan announces what status reports afterwards, and agrees with itself',
  { timeout: 1_800_000 },
  async () => {
    const { violation } = await simulator.run({
      seed: 1,
      scenario: `scenarios: ${process.env['ROBONET_PLANS'] ?? 'all'}`,
    });
    expect(violation?.text.split('\n') ?? []).toEqual([]);
  },
);
