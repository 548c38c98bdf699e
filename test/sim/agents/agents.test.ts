/** Whole agents in virtual time: the scripted scenarios, two weeks of a household, and about a minute of random seeds. */
import { afterAll, expect, test } from 'vitest';
import { features } from '#agent/features.ts';
import { ciJobs, testJobs } from './ci-jobs.ts';
import { MESH_SIZES, powerCutScenario } from './job.ts';
import { Simulator } from './launch.ts';
import { REMEDY_TESTS } from './remedy-tests.ts';

const REPLAYED = { seed: 1, isVerbose: true };

const simulator = await Simulator.build();
afterAll(() => simulator.close());

const { others } = await ciJobs(simulator);
const inNewProcess = await simulator.run(REPLAYED);

testJobs(simulator, others);

test('every kind of operation has its scenarios from `onEachSize`', async () => {
  const declared = await Promise.all(
    features.map(async (feature) => (await feature.operationKinds?.())?.operations ?? []),
  );
  const wanted = declared.flat().flatMap(({ kind }) => MESH_SIZES.map((nodes) => powerCutScenario(kind.name, nodes)));
  const names = await simulator.scenarios();
  expect(wanted).not.toEqual([]);
  expect(wanted.filter((each) => !names.some((name) => name.includes(`: ${each}`)))).toEqual([]);
});

test('every scenario that is listed as the test of a remedy runs in CI', async () => {
  const names = (await simulator.scenarios()).filter((name) => !name.endsWith('(long)'));
  expect(Object.keys(REMEDY_TESTS).filter((name) => !names.includes(name))).toEqual([]);
});

test('a household keeps its backups for two weeks, through each kind of incident', async () => {
  const { violation, history } = await simulator.run({ seed: 1, days: 14 });
  expect(violation, history.join('\n')).toBeUndefined();
});

test('a seed replays exactly in a process that has run others', async () => {
  expect(await simulator.run(REPLAYED)).toEqual(inNewProcess);
});
