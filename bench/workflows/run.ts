/** Workflow steps a second on long-lived workers. */
import { measuredInLab } from '#bench/in-lab.ts';
import { median } from '#bench/statistics.ts';
import type { SuiteOptions, SuiteResult } from '#bench/suite.ts';

/** The results for each workload. `rates` has the steps per second of each round. */
type Figures = readonly { readonly runs: number; readonly steps: number; readonly rates: readonly number[] }[];

export async function run({ brief, rounds }: SuiteOptions): Promise<SuiteResult> {
  const figures = (await measuredInLab(
    'bench/workflows/inside.ts',
    ...(brief ? ['1', 'brief'] : [String(rounds)]),
  )) as Figures;
  const lines = figures.map(
    ({ runs, steps, rates }) =>
      `Steps a second, ${String(runs)} × ${String(steps)} steps, median of ${String(rates.length)}: ${median(rates).toFixed(0)}`,
  );
  return { figures, table: lines.join('\n') };
}
