/**
 * Measures which image layers each node fetches after a source file changes, and how soon an app follows its USB device
 * to another node.
 */
import { measuredInLab } from '#bench/in-lab.ts';
import type { SuiteOptions, SuiteResult } from '#bench/suite.ts';

interface Figures {
  readonly fetched: readonly string[];
  readonly moveMs: readonly number[];
}

export async function run({ rounds }: SuiteOptions): Promise<SuiteResult> {
  const figures = (await measuredInLab('bench/devices/inside.ts', String(rounds))) as Figures;
  const seconds = figures.moveMs.map((ms) => (ms / 1_000).toFixed(1));
  const lines = [
    `each node fetches after one source file changed: ${figures.fetched.join('; ')}`,
    `a stick is moved, until its app serves its last write there: ${seconds.join(', ')} s`,
  ];
  return { figures, table: lines.join('\n') };
}
