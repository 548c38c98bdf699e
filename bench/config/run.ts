/** Time until a setting is in effect on 30 nodes, beside Ansible copying a file to them. */
import { measuredInLab } from '#bench/in-lab.ts';
import type { SuiteOptions, SuiteResult } from '#bench/suite.ts';

export async function run({ brief, rounds, say }: SuiteOptions): Promise<SuiteResult> {
  const nodes = brief ? '5' : '30';
  say(`config: ${nodes} nodes`);
  const figures = (await measuredInLab('bench/config/inside.ts', nodes, String(rounds))) as Record<
    'robonetMs' | 'ansibleMs',
    number
  >;
  const { robonetMs, ansibleMs } = figures;
  const table = `A setting on ${nodes} nodes: roboNet ${robonetMs.toFixed(0)} ms, Ansible ${ansibleMs.toFixed(0)} ms, ${(ansibleMs / robonetMs).toFixed(1)} times faster`;
  return { figures, table };
}
