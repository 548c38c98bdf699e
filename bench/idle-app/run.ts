/** Memory and CPU of idle agents in a mesh that runs an app. */
import { measuredInLab } from '#bench/in-lab.ts';
import type { Memory } from '#bench/process-memory.ts';
import type { SuiteOptions, SuiteResult } from '#bench/suite.ts';

export interface IdleNode extends Memory {
  readonly name: string;
  /** The agent's CPU use as a percentage of one core, in the second half of the idle time, without child processes. */
  readonly cpuPercent: number;
}

export async function run({ brief, idleSeconds = brief ? 60 : 120 }: SuiteOptions): Promise<SuiteResult> {
  const nodes = (await measuredInLab('bench/idle-app/inside.ts', String(idleSeconds))) as readonly IdleNode[];
  const lines = nodes.map(
    ({ name, residentMb, anonymousMb, cpuPercent }) =>
      `${name}: ${residentMb.toFixed(0)} MB resident, ${anonymousMb.toFixed(0)} MB anonymous, ${cpuPercent.toFixed(1)} % of a core`,
  );
  return { figures: nodes, table: lines.join('\n') };
}
