/** Containers beside Docker Swarm: the memory that ten of them add to a node, and the time until one answers again after a power cut. */
import { measuredInLab } from '#bench/in-lab.ts';
import { median } from '#bench/statistics.ts';
import type { SuiteOptions, SuiteResult } from '#bench/suite.ts';
import { appsTree } from '#test/lan/lab/base-tree.ts';

export interface Memory {
  readonly rssMiB: number;
  readonly pssMiB: number;
}

export interface Figures {
  readonly version: string;
  /** The node's memory without containers. For Swarm, Docker is stopped too. */
  readonly idle: Memory;
  readonly withTen: Memory;
  readonly failoverMs: readonly number[];
}

export async function run({ brief, rounds, say }: SuiteOptions): Promise<SuiteResult> {
  say('containers: two clusters of three hosts');
  const dockerTree = await appsTree(['docker.io', 'docker-cli']);
  const measured = await measuredInLab(
    'bench/containers/inside.ts',
    dockerTree,
    String(brief ? 1 : rounds),
    brief ? '0' : '20',
  );
  const figures = measured as Readonly<Record<'robonet' | 'swarm', Figures>>;
  const row = (title: string, figure: (each: Figures) => number): string => {
    const ours = figure(figures.robonet);
    const theirs = figure(figures.swarm);
    return `| ${title} | ${ours.toFixed(1)} | ${theirs.toFixed(1)} | ${(ours / theirs).toFixed(2)} |`;
  };
  const table = [
    `| | roboNet, ${figures.robonet.version} | Swarm, ${figures.swarm.version} | Ratio |`,
    '|---|---|---|---|',
    row(
      `failover, median of ${String(figures.robonet.failoverMs.length)} (s)`,
      ({ failoverMs }) => median(failoverMs) / 1_000,
    ),
    row('RSS added by ten containers (MiB)', ({ idle, withTen }) => withTen.rssMiB - idle.rssMiB),
    row('PSS added by ten containers (MiB)', ({ idle, withTen }) => withTen.pssMiB - idle.pssMiB),
    row('RSS of the whole node (MiB)', ({ withTen }) => withTen.rssMiB),
  ];
  return { figures, table: table.join('\n') };
}
