/** One question and one command to every node of a large mesh, until the last answer is there. */
import { measuredInLab } from '#bench/in-lab.ts';
import type { SuiteOptions, SuiteResult } from '#bench/suite.ts';

/** One thing asked of all; medians over the rounds. */
export interface ScatterRow {
  readonly what: string;
  readonly nodes: number;
  /** Answers that came; all of them, or the row is worth nothing. */
  readonly answered: number;
  readonly ms: number;
  /** The slowest round. */
  readonly worstMs: number;
  /** Processor time of all nodes together: they share this machine, which real ones do not. */
  readonly cpuMs: number;
}

export interface ScatterOptions {
  readonly nodes: number;
  readonly rounds: number;
  readonly say: (line: string) => void;
}

/** Needs root and the x64 executable in dist/. */
export async function runScatter({ nodes, rounds, say }: ScatterOptions): Promise<readonly ScatterRow[]> {
  say(`scatter: ${String(nodes)} nodes`);
  return (await measuredInLab('bench/work/many-nodes.ts', String(nodes), String(rounds))) as readonly ScatterRow[];
}

/** The CPU time of all agents for one request to all nodes, in a large mesh and in a small one. */
export async function runFanOut({ brief, nodes = brief ? 20 : 100, rounds, say }: SuiteOptions): Promise<SuiteResult> {
  const small = await runScatter({ nodes: 10, rounds, say });
  const large = await runScatter({ nodes, rounds, say });
  const cost = ({ cpuMs, nodes, answered }: ScatterRow): string => `${cpuMs.toFixed(0)} ms at ${String(nodes)} nodes (${String(answered)} answered)`;
  const lines = large.flatMap((row) =>
    small
      .filter(({ what }) => what === row.what)
      .map((base) => `${row.what}, CPU of all agents: ${cost(row)} ÷ ${cost(base)} = ${(row.cpuMs / base.cpuMs).toFixed(1)}`),
  );
  return { figures: { small, large }, table: lines.join('\n') };
}
