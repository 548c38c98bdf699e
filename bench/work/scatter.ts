/** Measures a query and a command that are sent to every node of a large mesh, until the last response arrives. */
import { measuredInLab } from '#bench/in-lab.ts';
import type { SuiteOptions, SuiteResult } from '#bench/suite.ts';
import type { FeatureUse } from './every-feature.ts';

/** The results for one request to all nodes, as medians over the rounds. */
export interface ScatterRow {
  readonly what: string;
  readonly nodes: number;
  /** The fewest responses in any round. The row is valid only if all nodes responded. */
  readonly answered: number;
  readonly ms: number;
  /** The time of the slowest round. */
  readonly worstMs: number;
  /** Processor time of all nodes together: they share this machine, which real ones do not. */
  readonly cpuMs: number;
}

export interface Scatter {
  readonly rows: readonly ScatterRow[];
  /** The number of cores that all idle agents use together. */
  readonly idleCores: number;
  readonly uses: readonly FeatureUse[];
}

export interface ScatterOptions {
  readonly nodes: number;
  readonly rounds: number;
  readonly say: (line: string) => void;
}

/** Runs the scatter benchmark on a mesh of `nodes` agents. Needs root and the x64 executable in dist/. */
export async function runScatter({ nodes, rounds, say }: ScatterOptions): Promise<Scatter> {
  say(`scatter: ${String(nodes)} nodes`);
  return (await measuredInLab('bench/work/many-nodes.ts', String(nodes), String(rounds))) as Scatter;
}

/** The CPU time of all agents for one request to all nodes, in a large mesh and in a small one. */
export async function runFanOut({ brief, nodes = brief ? 20 : 100, rounds, say }: SuiteOptions): Promise<SuiteResult> {
  const small = await runScatter({ nodes: 10, rounds, say });
  const large = await runScatter({ nodes, rounds, say });
  const cost = ({ cpuMs, nodes, answered }: ScatterRow): string =>
    `${cpuMs.toFixed(0)} ms at ${String(nodes)} nodes (${String(answered)} answered)`;
  // Agents that share processors take longer for more nodes, so their background work would otherwise count twice.
  const aboveIdle = ({ cpuMs, ms }: ScatterRow, { idleCores }: Scatter): number => cpuMs - idleCores * ms;
  const lines = large.rows.flatMap((row) =>
    small.rows
      .filter(({ what }) => what === row.what)
      .flatMap((base) => {
        const more = aboveIdle(row, large);
        const less = aboveIdle(base, small);
        return [
          `${row.what}, CPU of all agents: ${cost(row)} ÷ ${cost(base)} = ${(row.cpuMs / base.cpuMs).toFixed(1)}`,
          `  above the idle load: ${more.toFixed(0)} ms ÷ ${less.toFixed(0)} ms = ${(more / less).toFixed(1)}`,
        ];
      }),
  );
  const idle = `idle, cores in use: ${large.idleCores.toFixed(2)} ÷ ${small.idleCores.toFixed(2)}`;
  const failed = [...small.uses, ...large.uses].flatMap(({ command, failure }) =>
    failure === null ? [] : [`FAILED ${command}: ${failure}`],
  );
  return { figures: { small, large }, table: [...lines, idle, ...failed].join('\n') };
}
