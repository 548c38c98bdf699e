/** How long everyday commands take on one node, beside Docker Compose. */
import { resolve } from 'node:path';
import { measuredInLab } from '#bench/in-lab.ts';
import { median } from '#bench/statistics.ts';
import type { SuiteOptions, SuiteResult } from '#bench/suite.ts';
import { dockerTree } from '#test/lan/lab/base-tree.ts';
import type { Sample, SystemName } from './samples.ts';

export const run = (options: SuiteOptions): Promise<SuiteResult> => compare('everyday', options);
/** A one-line edit in a build context of 20,000 files. */
export const runBuilds = (options: SuiteOptions): Promise<SuiteResult> => compare('builds', options);

async function compare(suite: string, { beside, brief, rounds, say }: SuiteOptions): Promise<SuiteResult> {
  say(`${suite}: one host with roboNet, and one with Docker Compose`);
  await dockerTree();
  const otherAgent = beside === undefined ? [] : [resolve(beside, `dist/robonet-linux-${process.arch}`)];
  const samples = (await measuredInLab(
    'bench/everyday/inside.ts',
    String(brief ? 1 : rounds),
    suite,
    ...otherAgent,
  )) as readonly Sample[];
  const rows = Array.from(
    Map.groupBy(samples, ({ what }) => what),
    ([what, ofRow]) => {
      const timesOf = (name: SystemName): number[] => ofRow.flatMap(({ system, ms }) => (system === name ? ms : []));
      const ours = timesOf('roboNet');
      const theirs = timesOf('Docker Compose');
      const ratio = (median(ours) / median(theirs)).toFixed(2);
      const other = beside === undefined ? [] : [summaryOf(timesOf('other version'))];
      return [what, summaryOf(ours), summaryOf(theirs), ratio, ...other];
    },
  );
  const columns = ['roboNet', 'Docker Compose', 'Ratio', ...(beside === undefined ? [] : ['Other version'])];
  const lines = [['Median and range, ms', ...columns], ['---', ...columns.map(() => '---:')], ...rows];
  return { figures: samples, table: lines.map((cells) => `| ${cells.join(' | ')} |`).join('\n') };
}

const summaryOf = (times: readonly number[]): string =>
  `${median(times).toFixed(0)} (${Math.min(...times).toFixed(0)} to ${Math.max(...times).toFixed(0)})`;
