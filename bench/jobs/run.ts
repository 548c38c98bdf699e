/** How long each everyday job takes through each interface, on a small input and on one ten times as large. */
import { measuredInLab } from '#bench/in-lab.ts';
import { median } from '#bench/statistics.ts';
import type { SuiteOptions, SuiteResult } from '#bench/suite.ts';
import { dockerTree } from '#test/lan/lab/base-tree.ts';
import { type Interface, INTERFACES, JOBS, type Sample } from './jobs.ts';

export async function run({ brief, rounds, apps = brief ? 2 : 10, say }: SuiteOptions): Promise<SuiteResult> {
  say(`jobs: one node with ${apps} apps, and then with ${10 * apps}`);
  await dockerTree();
  const settings = [String(brief ? 1 : rounds), String(apps)];
  const samples = (await measuredInLab('bench/jobs/inside.ts', ...settings)) as readonly Sample[];
  const cell = (what: string, through: Interface): string => {
    const ofCell = samples.filter((sample) => sample.what === what && sample.through === through);
    const bySize = Map.groupBy(ofCell, ({ isLarge }) => isLarge).values();
    return Array.from(bySize, (ofSize) => median(ofSize.map(({ ms }) => ms)).toFixed(0)).join('; ');
  };
  const rows = [
    ['Median in ms, small; large', ...INTERFACES],
    ['---', ...INTERFACES.map(() => '---:')],
    ...JOBS.map(({ what }) => [what, ...INTERFACES.map((through) => cell(what, through))]),
  ];
  return { figures: samples, table: rows.map((row) => `| ${row.join(' | ')} |`).join('\n') };
}
