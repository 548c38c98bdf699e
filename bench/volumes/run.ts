/** The suites that measure volumes, with real SQLite and PostgreSQL on the virtual LAN. */
import { measuredInLab } from '#bench/in-lab.ts';
import { median } from '#bench/statistics.ts';
import type { SuiteOptions, SuiteResult } from '#bench/suite.ts';
import { condaProgram } from '#scripts/toolchain/conda.ts';
import { debianImages } from '#test/lan/lab/debian-images.ts';
import type { CostFigures, FaultKind, FaultOutcome, PgbenchFigures, SizeFigures, Usage } from './figures.ts';

const seconds = (ms: number): string => `${(ms / 1_000).toFixed(1)} s`;
const spread = (values: readonly number[]): string => `${seconds(median(values))} (at most ${seconds(Math.max(...values))})`;
const megabytes = (bytes: number): string => `${(bytes / 1e6).toFixed(1)} MB`;

function tableOf(headings: readonly string[], rows: readonly (readonly (number | string)[])[]): string {
  return [headings, headings.map(() => '---'), ...rows].map((cells) => `| ${cells.join(' | ')} |\n`).join('');
}

export function runFailover({ brief, rounds }: SuiteOptions): Promise<SuiteResult> {
  return runKinds(brief ? 1 : rounds, ['power cut']);
}

/** A round has two faults, so `--rounds 50` gives a hundred. */
export function runFaults({ brief, rounds }: SuiteOptions): Promise<SuiteResult> {
  return runKinds(brief ? 3 : rounds, ['power cut', 'partition', 'frozen agent']);
}

async function runKinds(rounds: number, kinds: readonly FaultKind[]): Promise<SuiteResult> {
  await debianImages();
  const figures = (await measuredInLab('bench/volumes/faults.ts', String(rounds), ...kinds)) as FaultOutcome[];
  const rows = [...Map.groupBy(figures, ({ engine, kind }) => `${engine}, ${kind}`)].map(([name, outcomes]) => [
    name,
    outcomes.length,
    spread(outcomes.map(({ downMs }) => downMs)),
    spread(outcomes.map(({ lostMs }) => lostMs)),
    ...(['isCorrupt', 'hadTwoWriters', 'startedEmpty'] as const).map((key) => outcomes.filter((outcome) => outcome[key]).length),
    outcomes.filter(({ lostMs, statedMs }) => lostMs > statedMs).length,
  ]);
  return { figures, table: tableOf(['Fault', 'Count', 'Until it answers', 'Lost', 'Corrupt', 'Two writers', 'Empty', 'Loss understated'], rows) };
}

export async function runSize({ brief }: SuiteOptions): Promise<SuiteResult> {
  const figures = (await measuredInLab('bench/volumes/size.ts', ...(brief ? ['10', '100'] : ['1000', '10000']))) as SizeFigures;
  const { small, large, pausesMs, smallMs, largeMs } = figures;
  const times = `${smallMs.toFixed(0)} ms at ${small} MB, ${largeMs.toFixed(0)} ms at ${large} MB; ratio ${(largeMs / smallMs).toFixed(2)}`;
  return { figures, table: `Pause during a move of ${small} MB: ${spread(pausesMs)}\nReplication of one change: ${times}` };
}

export async function runPgbench({ brief, rounds }: SuiteOptions): Promise<SuiteResult> {
  await debianImages();
  const figures = (await measuredInLab('bench/volumes/pgbench.ts', ...(brief ? ['1', '4'] : [String(rounds), '10']))) as PgbenchFigures;
  const [plain, replicated] = [median(figures.plain), median(figures.replicated)];
  return {
    figures,
    table: `pgbench per second: plain folder ${plain.toFixed(0)}, replicated volume ${replicated.toFixed(0)}; ratio ${(replicated / plain).toFixed(2)}`,
  };
}

export async function runCost({ brief, idleSeconds = brief ? 10 : 60 }: SuiteOptions): Promise<SuiteResult> {
  const figures = (await measuredInLab('bench/volumes/cost.ts', condaProgram('litestream=0.5', 'litestream'), String(idleSeconds))) as CostFigures;
  const { periodMs, busy, idle, litestream } = figures;
  const rowsOf = (state: string, usages: readonly Usage[]): (number | string)[][] =>
    usages.map(({ writtenBytes, journalLines, cpuMs, memoryBytes }, index) => [
      `${state}, ${['plain folder', 'holder', 'standby'][index]}`,
      Math.ceil((1_000 * writtenBytes) / periodMs),
      journalLines,
      `${((100 * cpuMs) / periodMs).toFixed(1)} %`,
      megabytes(memoryBytes),
    ]);
  const table = tableOf(['SQLite', 'Bytes written per second', 'Journal lines', 'CPU', 'Memory'], [...rowsOf('busy', busy), ...rowsOf('idle', idle)]);
  const peer = `lost ${spread(litestream.map(({ lostMs }) => lostMs))}, ${megabytes(median(litestream.map(({ memoryBytes }) => memoryBytes)))}`;
  return { figures, table: `${table}Litestream: ${peer}` };
}
