/** Time from a node's power cut until its web server answers on another node, beside Nomad. */
import { measuredInLab } from '#bench/in-lab.ts';
import { median } from '#bench/statistics.ts';
import type { SuiteOptions, SuiteResult } from '#bench/suite.ts';
import { condaProgram } from '#scripts/toolchain/conda.ts';

type Round = Readonly<Record<'robonetMs' | 'nomadMs', number>>;

export async function run({ brief, rounds, say }: SuiteOptions): Promise<SuiteResult> {
  const nomad = condaProgram('nomad=1.11.3', 'nomad');
  const figures: Round[] = [];
  while (figures.length < (brief ? 1 : rounds)) {
    say(`failover: round ${String(figures.length + 1)}`);
    figures.push((await measuredInLab('bench/failover/inside.ts', nomad)) as Round);
  }
  const seconds = (key: keyof Round): string => `${(median(figures.map((round) => round[key])) / 1_000).toFixed(1)} s`;
  return {
    figures,
    table: `Service failover, median of ${String(figures.length)}: roboNet ${seconds('robonetMs')}, Nomad ${seconds('nomadMs')}`,
  };
}
