/** The agents' memory during and after heavy work. */
import { measuredInLab } from '#bench/in-lab.ts';
import type { Memory } from '#bench/process-memory.ts';
import type { SuiteOptions, SuiteResult } from '#bench/suite.ts';
import { renderTable } from '#core/terminal/table.ts';

export interface Step {
  readonly name: string;
  /** Each agent's memory at the end of the step. */
  readonly nodes: readonly Memory[];
}

const BRIEF_DIVISOR = 5;

export async function run({ brief, idleSeconds = 120 }: SuiteOptions): Promise<SuiteResult> {
  const steps = (await measuredInLab(
    'bench/memory/inside.ts',
    String(brief ? BRIEF_DIVISOR : 1),
    String(idleSeconds),
  )) as readonly Step[];
  const fields = ['residentMb', 'anonymousMb', 'peakMb'] as const;
  const rows = steps.map(({ name, nodes }) => [
    name,
    ...fields.map((field) => nodes.map((node) => node[field].toFixed(0)).join(', ')),
  ]);
  const columns = ['MB of each agent, after', 'resident', 'anonymous', 'peak so far'].map((heading) => ({ heading }));
  return { figures: steps, table: renderTable(columns, rows).join('\n') };
}
