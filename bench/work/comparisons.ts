/** File transfer beside scp, `run --all` beside ssh, and agent CPU per task beside the last release. All need root and the executable in dist/. */
import { measuredInLab } from '#bench/in-lab.ts';
import { baseTree } from '#test/lan/lab/base-tree.ts';
import { releasedProgram } from '#test/lan/stage/released.ts';

interface Comparison {
  readonly figures: unknown;
  readonly table: string;
}

export async function runTransfer(rounds: number, processor: 'aes' | 'no-aes'): Promise<Comparison> {
  const figures = (await measuredInLab('bench/work/transfer.ts', '500', String(rounds), processor)) as Record<
    'robonet' | 'scp' | 'peakMb',
    number
  >;
  const { robonet, scp, peakMb } = figures;
  return {
    figures,
    table: `500 MB from a new member: file get ${robonet.toFixed(0)} MB/s, scp ${scp.toFixed(0)} MB/s, ratio ${(robonet / scp).toFixed(2)}; an agent's peak ${peakMb.toFixed(0)} MB`,
  };
}

export async function runMapFiles(rounds: number, isBrief: boolean): Promise<Comparison> {
  const tree = await baseTree(undefined, ['parallel', 'rsync']);
  const files = isBrief ? '12' : '200';
  const figures = (await measuredInLab(
    'bench/work/map-files.ts',
    tree,
    files,
    '5',
    isBrief ? '1' : String(rounds),
  )) as Record<'robonet' | 'parallel', number>;
  const { robonet, parallel } = figures;
  const times = `map ${robonet.toFixed(1)} s, GNU parallel ${parallel.toFixed(1)} s, ratio ${(parallel / robonet).toFixed(2)}`;
  return { figures, table: `${files} files of 5 MB to three nodes and back: ${times}` };
}

export async function runOnAll(rounds: number): Promise<Comparison> {
  const figures = (await measuredInLab('bench/work/run-all.ts', String(rounds))) as readonly {
    how: string;
    ms: number;
  }[];
  return { figures, table: figures.map(({ how, ms }) => `${how}: ${String(ms)} ms`).join('\n') };
}

export async function runTaskCpu(rounds: number): Promise<Comparison> {
  const figures = (await measuredInLab(
    'bench/work/task-cpu.ts',
    releasedProgram('robonet'),
    String(rounds),
  )) as readonly {
    sandbox: string;
    currentMs: number;
    releasedMs: number;
  }[];
  const lines = figures.map(
    ({ sandbox, currentMs, releasedMs }) =>
      `Agent CPU per task, ${sandbox}: ${currentMs.toFixed(1)} ms, last release ${releasedMs.toFixed(1)} ms, ratio ${(currentMs / releasedMs).toFixed(2)}`,
  );
  return { figures, table: lines.join('\n') };
}
