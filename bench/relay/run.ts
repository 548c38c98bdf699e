/** Traffic between apps on two nodes, which the agents encrypt and carry, beside the same requests sent directly. */
import { measuredInLab } from '#bench/in-lab.ts';
import { median } from '#bench/statistics.ts';
import type { SuiteOptions, SuiteResult } from '#bench/suite.ts';

export type Way = 'direct' | 'relay';

export interface Sample {
  readonly what: string;
  readonly way: Way;
  readonly ms: number;
}

export async function run({ rounds, say }: SuiteOptions): Promise<SuiteResult> {
  say('relay: two nodes, and a client that is no node');
  const samples = (await measuredInLab('bench/relay/inside.ts', String(rounds))) as readonly Sample[];
  const rows = Array.from(
    Map.groupBy(samples, ({ what }) => what),
    ([what, ofJob]) => {
      const msOf = (wanted: Way): number => median(ofJob.flatMap(({ way, ms }) => (way === wanted ? ms : [])));
      return [what, msOf('relay').toFixed(0), msOf('direct').toFixed(0), (msOf('relay') / msOf('direct')).toFixed(1)];
    },
  );
  const table = [['Median in ms', 'Through the agents', 'Directly', 'Ratio'], ['---', '---:', '---:', '---:'], ...rows];
  return { figures: samples, table: table.map((row) => `| ${row.join(' | ')} |`).join('\n') };
}
