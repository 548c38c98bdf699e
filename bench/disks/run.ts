/** Moves of a node's data to another disk, while a client writes. */
import { measuredInLab } from '#bench/in-lab.ts';
import type { SuiteOptions, SuiteResult } from '#bench/suite.ts';

export interface DiskFigures {
  /** The step of the move that each power cut interrupted. */
  readonly cuts: readonly string[];
  readonly writes: number;
  readonly lostWrites: number;
  readonly moveSeconds: number;
  readonly pauseSeconds: number;
}

export async function run(options: SuiteOptions): Promise<SuiteResult> {
  const { brief, moves = brief ? 4 : 20, megabytes = brief ? 200 : 5_000 } = options;
  const figures = (await measuredInLab('bench/disks/inside.ts', String(moves), String(megabytes))) as DiskFigures;
  const { cuts, writes, lostWrites, moveSeconds, pauseSeconds } = figures;
  const lines = [
    `${moves} moves, ${cuts.length} cut by a power failure (${cuts.join(', ')}): ${lostWrites} of ${writes} writes lost`,
    `${megabytes} MB moved in ${moveSeconds.toFixed(0)} s; the app paused for ${pauseSeconds.toFixed(1)} s`,
  ];
  return { figures, table: lines.join('\n') };
}
