/** What many small apps cost, beside Docker Compose on one host. */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { measuredInLab } from '#bench/in-lab.ts';
import type { SuiteOptions, SuiteResult } from '#bench/suite.ts';
import { dockerTree } from '#test/lan/lab/base-tree.ts';
import { type Figure, figureTable, type Job, PARTS, type Settings, type System } from './figures.ts';

export async function run({
  brief,
  apps = brief ? 4 : 20,
  idleSeconds = brief ? 30 : 600,
  beside,
  parts = PARTS,
}: SuiteOptions): Promise<SuiteResult> {
  const unknown = parts.find((part) => !PARTS.some((each) => each === part));
  if (unknown !== undefined) throw new Error(`there is no part ${unknown}; there are ${PARTS.join(', ')}`);
  const groups = groupsOf(parts, beside);
  if (groups.flat().length === 0) throw new Error('--parts needs a system and a measure, such as three-nodes,times');
  if (!Number.isInteger(apps) || apps < 3 || apps > 21) throw new Error('--apps must be between 3 and 21');
  if (parts.includes('docker')) await dockerTree();
  const figures: Figure[] = [];
  for (const group of groups) figures.push(...(await measureTogether(group, { parts, apps, seconds: idleSeconds })));
  return { figures, table: `\nHousehold: ${apps} apps, with the ratio to Docker\n\n${figureTable(figures)}\n` };
}

/**
 * Groups the jobs that may run at the same time. A timed job runs alone. Usage is counted per host, so those jobs run
 * together as far as the cores suffice.
 */
function groupsOf(parts: readonly string[], beside: string | undefined): readonly (readonly Job[])[] {
  const jobsOf = (measure: Job['measure'], ...systems: readonly System[]): readonly Job[] => {
    const isWanted = parts.includes(measure) || (measure === 'usage' && parts.includes('sqlite'));
    const chosen = systems.filter((system) => isWanted && parts.includes(system.toLowerCase().replace(' ', '-')));
    return chosen.flatMap((system) => {
      const job = { measure, system };
      return beside === undefined || system === 'Docker' ? [job] : [job, { ...job, dist: join(beside, 'dist') }];
    });
  };
  return [
    ...jobsOf('times', 'Docker', 'one node', 'three nodes').map((job) => [job]),
    jobsOf('usage', 'Docker', 'one node'),
    jobsOf('usage', 'three nodes'),
    ...jobsOf('scale', 'one node').map((job) => [job]),
  ];
}

async function measureTogether(
  jobs: readonly Job[],
  shared: Pick<Settings, 'parts' | 'apps' | 'seconds'>,
): Promise<readonly Figure[]> {
  const folder = await mkdtemp(join(tmpdir(), 'robonet-household-'));
  const labs = jobs.map((job) => {
    const settings: Settings = { ...job, ...shared, barrier: { folder, count: jobs.length } };
    return measuredInLab('bench/household/inside.ts', JSON.stringify(settings)) as Promise<readonly Figure[]>;
  });
  await Promise.allSettled(labs);
  await rm(folder, { recursive: true });
  return (await Promise.all(labs)).flat();
}
