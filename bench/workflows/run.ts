/** Workflow steps a second on long-lived workers, beside Temporal's dev server. */
import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { measuredInLab } from '#bench/in-lab.ts';
import { median } from '#bench/statistics.ts';
import type { SuiteOptions, SuiteResult } from '#bench/suite.ts';
import { cacheFolder } from '#scripts/executable/node-base.ts';
import { condaProgram } from '#scripts/toolchain/conda.ts';

const SDK_VERSION = '1.28.0';

/** Steps a second in each round. */
type Figures = readonly { readonly runs: number; readonly steps: number; readonly robonet: readonly number[]; readonly temporal: readonly number[] }[];

export async function run({ brief, rounds }: SuiteOptions): Promise<SuiteResult> {
  const server = condaProgram('temporalio-cli=1.7.0', 'temporal');
  const figures = (await measuredInLab('bench/workflows/inside.ts', server, installSdk(), ...(brief ? ['1', 'brief'] : [String(rounds)]))) as Figures;
  const lines = figures.map(({ runs, steps, robonet, temporal }) => {
    const [ours, theirs] = [median(robonet), median(temporal)];
    const what = `${String(runs)} × ${String(steps)} steps, median of ${String(robonet.length)}`;
    return `Steps a second, ${what}: roboNet ${ours.toFixed(0)}, Temporal ${theirs.toFixed(0)}, ratio ${(ours / theirs).toFixed(1)}`;
  });
  return { figures, table: lines.join('\n') };
}

/** The SDK is large and only this suite needs it, so it goes into the cache. */
function installSdk(): string {
  const folder = join(cacheFolder(), `temporal-sdk-${SDK_VERSION}`);
  if (existsSync(join(folder, '.complete'))) return folder;
  mkdirSync(folder, { recursive: true });
  const packages = ['client', 'worker', 'workflow'].map((name) => `@temporalio/${name}@${SDK_VERSION}`);
  execFileSync('npm', ['install', '--prefix', folder, '--ignore-scripts', '--no-audit', '--no-fund', ...packages], { stdio: ['ignore', 2, 2] });
  writeFileSync(join(folder, '.complete'), '');
  return folder;
}
