/** Names, the proxy and the floating address, beside Caddy and keepalived. */
import { measuredInLab } from '#bench/in-lab.ts';
import { median } from '#bench/statistics.ts';
import type { SuiteOptions, SuiteResult } from '#bench/suite.ts';
import { condaProgram } from '#scripts/toolchain/conda.ts';
import type { Fencing } from './fencing.ts';
import type { Figures } from './inside.ts';

const PARTS = ['throughput', 'load', 'takeover', 'agent-update'];

/** Runs the ingress benchmark. `--files` selects among `PARTS`. */
export async function run({ brief, rounds, files }: SuiteOptions): Promise<SuiteResult> {
  const words = [
    condaProgram('caddy=2.11', 'caddy'),
    String(brief ? 1 : rounds),
    ...(files.length > 0 ? files : PARTS),
  ];
  const figures = (await measuredInLab('bench/ingress/inside.ts', ...words)) as Figures;
  const robonet = median(figures.requestsPerSecond.robonet);
  const caddy = median(figures.requestsPerSecond.caddy);
  const seconds = (ms: number): string => `${(ms / 1_000).toFixed(1)} s`;
  const lines = [
    ...(Number.isNaN(robonet)
      ? []
      : [
          `Proxied requests a second: roboNet ${robonet.toFixed(0)}, Caddy ${caddy.toFixed(0)}, ratio ${(robonet / caddy).toFixed(2)}`,
        ]),
    ...Object.entries(figures.load).map(
      ([event, { sent, failures, slowestMs }]) =>
        `During ${event}: ${String(failures.length)} of ${String(sent)} GETs failed, slowest ${seconds(slowestMs)}`,
    ),
    ...Object.entries(figures.takeoverMs)
      .filter(([, times]) => times.length > 0)
      .map(
        ([kind, times]) =>
          `Power cut until served, ${kind}: median ${seconds(median(times))}, worst ${seconds(Math.max(...times))} of ${String(times.length)}`,
      ),
    ...figures.agentUpdateMs.map((ms) => `Longest interruption of a name during an agent update: ${seconds(ms)}`),
  ];
  return { figures, table: lines.join('\n') };
}

export async function runFencing({ brief }: SuiteOptions): Promise<SuiteResult> {
  const figures = (await measuredInLab('bench/ingress/fencing.ts', ...(brief ? ['4', '1'] : ['100', '3']))) as Fencing;
  const { faults, overlaps, gapsMs } = figures;
  const counts = Object.entries(faults).map(([kind, count]) => `${kind} ${String(count)}`);
  const takeovers = `${String(gapsMs.length)} takeovers, shortest gap ${String(Math.min(...gapsMs))} ms`;
  return {
    figures,
    table: `Two holders of one address: ${String(overlaps)} times (${counts.join(', ')}); ${takeovers}`,
  };
}
