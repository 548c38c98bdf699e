/** How long everyday commands take on one node, beside Docker Compose. */
import { measuredInLab } from '#bench/in-lab.ts';
import { median } from '#bench/statistics.ts';
import type { SuiteOptions, SuiteResult } from '#bench/suite.ts';
import { dockerTree } from '#test/lan/lab/base-tree.ts';
import type { Sample, SystemName } from './samples.ts';

export const run = (options: SuiteOptions): Promise<SuiteResult> => compare('everyday', options);
/** A one-line edit in a build context of 20,000 files. */
export const runBuilds = (options: SuiteOptions): Promise<SuiteResult> => compare('builds', options);

async function compare(suite: string, { brief, rounds, say }: SuiteOptions): Promise<SuiteResult> {
  say(`${suite}: one host with roboNet, and one with Docker Compose`);
  await dockerTree();
  const samples = (await measuredInLab(
    'bench/everyday/inside.ts',
    String(brief ? 1 : rounds),
    suite,
  )) as readonly Sample[];
  const rows = Array.from(
    Map.groupBy(samples, ({ what }) => what),
    ([what, ofRow]) => {
      const timesOf = (name: SystemName): number[] => ofRow.flatMap(({ system, ms }) => (system === name ? ms : []));
      const ours = timesOf('roboNet');
      const theirs = timesOf('Docker Compose');
      return `| ${what} | ${summaryOf(ours)} | ${summaryOf(theirs)} | ${(median(ours) / median(theirs)).toFixed(2)} |`;
    },
  );
  const heading = ['| Median and range, ms | roboNet | Docker Compose | Ratio |', '|---|---:|---:|---:|'];
  return { figures: samples, table: [...heading, ...rows].join('\n') };
}

const summaryOf = (times: readonly number[]): string =>
  `${median(times).toFixed(0)} (${Math.min(...times).toFixed(0)} to ${Math.max(...times).toFixed(0)})`;
