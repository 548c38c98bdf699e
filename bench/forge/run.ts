/**
 * Compares FORGE with direct calls to the same model server, and with nginx. The servers are mocks that produce tokens
 * at a fixed rate.
 */
import { measuredInLab } from '#bench/in-lab.ts';
import type { SuiteOptions, SuiteResult } from '#bench/suite.ts';

export interface Figures {
  readonly addedMs: number;
  readonly rateShare: number;
  readonly completed: number;
  readonly failovers: number;
  readonly batchMs: number;
  readonly nginxMs: number;
}

export async function run({ rounds }: SuiteOptions): Promise<SuiteResult> {
  const figures = (await measuredInLab('bench/forge/inside.ts', String(rounds))) as Figures;
  const { addedMs, rateShare, completed, failovers, batchMs, nginxMs } = figures;
  const lines = [
    `Through another node: first token ${addedMs.toFixed(1)} ms later, ${(100 * rateShare).toFixed(1)} % of 100 tokens a second`,
    `One of three strikers killed: ${String(completed)} of 200 requests complete, ${String(failovers)} failovers`,
    `60 prompts on unequal strikers: ${batchMs.toFixed(0)} ms, nginx round-robin ${nginxMs.toFixed(0)} ms, ratio ${(batchMs / nginxMs).toFixed(2)}`,
  ];
  return { figures, table: lines.join('\n') };
}
