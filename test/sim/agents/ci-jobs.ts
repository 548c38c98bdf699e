/** The scenarios and seeds that CI runs. `npm test` has a sample of them, and `npm run test:integration` the others. */
import { describe, expect, test } from 'vitest';
import type { Job } from './job.ts';
import type { Simulator } from './launch.ts';

/** In seed 736, a takeover needs a node that has not adopted the quorum repair. */
const SEEDS = [...Array.from({ length: 20 }, (_, index) => index + 1), 736];
const SAMPLED_GROUPS = ['lease', 'updates'];
const SAMPLED_SEEDS = [1, 2];

export async function ciJobs(simulator: Simulator): Promise<Readonly<Record<'sample' | 'others', readonly Job[]>>> {
  const scenarios = (await simulator.scenarios()).filter((name) => !name.endsWith('(long)'));
  const jobs: Job[] = [...scenarios.map((scenario) => ({ seed: 1, scenario })), ...SEEDS.map((seed) => ({ seed }))];
  const isSampled = ({ scenario, seed }: Job): boolean =>
    scenario === undefined
      ? SAMPLED_SEEDS.includes(seed)
      : SAMPLED_GROUPS.some((group) => scenario.startsWith(`${group}: `));
  return { sample: jobs.filter(isSampled), others: jobs.filter((job) => !isSampled(job)) };
}

/** Declares a test for each job. They run side by side, as many at once as the project's `maxConcurrency` allows. */
export function testJobs(simulator: Simulator, jobs: readonly Job[]): void {
  describe.concurrent('no check is violated', () => {
    for (const job of jobs)
      test(job.scenario ?? `seed ${job.seed}`, async () => {
        const { violation, history } = await simulator.run(job);
        expect(violation, history.join('\n')).toBeUndefined();
      });
  });
}
