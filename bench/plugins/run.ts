/** A call to a running plugin beside a sandboxed task, and each tier's start time and memory. */
import { measuredInLab } from '#bench/in-lab.ts';
import type { SuiteOptions, SuiteResult } from '#bench/suite.ts';

export interface Figures {
  readonly sandbox: string;
  readonly taskMs: number;
  readonly callMs: number;
  readonly queryMs: number;
  readonly tiers: readonly { readonly tier: number; readonly startMs: number; readonly memoryMb: number }[];
}

export async function run({ brief }: SuiteOptions): Promise<SuiteResult> {
  const figures = (await measuredInLab('bench/plugins/inside.ts', brief ? '30' : '80')) as readonly Figures[];
  const lines = figures.flatMap(({ sandbox, taskMs, callMs, queryMs, tiers }) => [
    `${sandbox}: task ${taskMs.toFixed(1)} ms, tier-2 skill ${compared(callMs, taskMs)}, tier-2 query ${compared(queryMs, taskMs)}`,
    ...tiers.map(
      ({ tier, startMs, memoryMb }) =>
        `  tier ${String(tier)}: start ${startMs.toFixed(0)} ms, ${memoryMb.toFixed(1)} MB`,
    ),
  ]);
  return { figures, table: lines.join('\n') };
}

function compared(ms: number, taskMs: number): string {
  return `${ms.toFixed(1)} ms (${(taskMs / ms).toFixed(1)} times faster)`;
}
