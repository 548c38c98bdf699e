/** Jobs a second beside BullMQ, the cost of a long backlog, and results under kills. */
import { measuredInLab } from '#bench/in-lab.ts';
import { median } from '#bench/statistics.ts';
import type { SuiteOptions, SuiteResult } from '#bench/suite.ts';
import type { Figures } from './figures.ts';

export async function run({ brief, rounds }: SuiteOptions): Promise<SuiteResult> {
  const figures = (await measuredInLab('bench/pools/inside.ts', String(brief ? 1 : rounds))) as Figures;
  const { jobs, longJobs, kills } = figures;
  const bullmq = median(figures.bullmqMs);
  const robonet = median(figures.robonetMs);
  const long = median(figures.longMs);
  const rate = (count: number, ms: number): string => ((1_000 * count) / ms).toFixed(0);
  const lines = [
    `Empty jobs a second, median of ${String(figures.robonetMs.length)}: roboNet ${rate(jobs, robonet)}, BullMQ ${rate(jobs, bullmq)}, ratio ${(bullmq / robonet).toFixed(2)}`,
    `Time per job at ${String(longJobs)} jobs (${rate(longJobs, long)} a second) over that at ${String(jobs)}: ${(long / longJobs / (robonet / jobs)).toFixed(2)}`,
    `One job at a time: roboNet ${figures.robonetLatencyMs.toFixed(1)} ms`,
    `Of ${String(jobs)} jobs, while killing ${kills.killed.join(', ')}: ${String(kills.lost)} lost, ${String(kills.doubled)} doubled`,
  ];
  return { figures, table: lines.join('\n') };
}
