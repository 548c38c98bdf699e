/** Whole agents in virtual time: the scenarios and seeds that `npm test` runs. */
import { afterAll } from 'vitest';
import { ciJobs, testJobs } from './ci-jobs.ts';
import { Simulator } from './launch.ts';

const simulator = await Simulator.build();
afterAll(() => simulator.close());

testJobs(simulator, (await ciJobs(simulator)).sample);
