/** Real agents, each in its own network namespace, that join one mesh at the same moment. */
import { measuredInLab } from '#bench/in-lab.ts';

export interface JoinRow {
  readonly agents: number;
  /** Join requests that succeeded. */
  readonly admitted: number;
  readonly admittedMs: number;
  /** The time until every agent sees every other agent online, with its capabilities. */
  readonly convergedMs: number;
  /** The median number of open links per agent once all see each other, before idle links are closed. */
  readonly links: number;
  readonly cpuMsPerAgent: number;
}

/** Runs the join benchmark for each number of agents. Needs root and the x64 executable in dist/. */
export async function runJoins(counts: readonly number[], say: (line: string) => void): Promise<readonly JoinRow[]> {
  const rows: JoinRow[] = [];
  for (const count of counts) {
    say(`joins: ${String(count)} agents`);
    rows.push((await measuredInLab('bench/joins/inside.ts', String(count))) as JoinRow);
  }
  return rows;
}

export function joinLine({ agents, admitted, admittedMs, convergedMs, links, cpuMsPerAgent }: JoinRow): string {
  const seconds = (ms: number): string => `${(ms / 1_000).toFixed(1)} s`;
  return `Joins: ${String(admitted)} of ${String(agents)} admitted in ${seconds(admittedMs)}, all know all after ${seconds(convergedMs)}; per agent ${String(links)} links, ${seconds(cpuMsPerAgent)} of CPU`;
}
