/** The suites that measure volumes, with real SQLite and PostgreSQL on the virtual LAN. */
import { hash } from 'node:crypto';
import { readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { measuredInLab } from '#bench/in-lab.ts';
import { median } from '#bench/statistics.ts';
import type { SuiteOptions, SuiteResult } from '#bench/suite.ts';
import { condaProgram } from '#scripts/toolchain/conda.ts';
import { debianImages } from '#test/lan/lab/debian-images.ts';
import { DIST, robonetProgram } from '#test/lan/stage/programs.ts';
import {
  type CostFigures,
  type FullDiskFigures,
  type PgbenchFigures,
  type SizeFigures,
  type Usage,
  VIOLATIONS,
} from './figures.ts';
import { measureLitestream } from './litestream.ts';
import { readOutcomes } from './outcomes.ts';

const FAULTS = 100;
/** The databases under test, each in its own mesh. They run at the same time, because a fault is mostly waiting. */
const SERVICES = ['pg', 'lite'];
/**
 * The wait before idle writes are measured. A standby applies its log within two minutes, and btrfs discards freed
 * blocks two minutes later.
 */
const SETTLING_SECONDS = 300;

const seconds = (ms: number): string => `${(ms / 1_000).toFixed(1)} s`;
const spread = (values: readonly number[]): string =>
  `${seconds(median(values))} (at most ${seconds(Math.max(...values))})`;
const megabytes = (bytes: number): string => `${(bytes / 1e6).toFixed(1)} MB`;

export function tableOf(headings: readonly string[], rows: readonly (readonly (number | string)[])[]): string {
  return [headings, headings.map(() => '---'), ...rows].map((cells) => `| ${cells.join(' | ')} |\n`).join('');
}

export async function runFailover({ brief, rounds }: SuiteOptions): Promise<SuiteResult> {
  const file = join(DIST, 'volume-power-cuts.jsonl');
  rmSync(file, { force: true });
  await debianImages();
  const litestream = await measureLitestream(condaProgram('litestream=0.5', 'litestream'));
  await measuredInLab('bench/volumes/faults.ts', file, String(brief ? 1 : rounds), 'timed', ...SERVICES);
  const cuts = readOutcomes(file);
  const effects = cuts.flatMap(({ effects, isSoon }) => effects.map((effect) => ({ ...effect, isSoon })));
  const rows = [
    ...Map.groupBy(effects, ({ engine, isSoon }) => `${engine}${isSoon ? ", just after a standby's return" : ''}`),
  ].map(([name, group]) => [
    name,
    group.length,
    spread(group.map(({ downMs }) => downMs ?? Number.NaN)),
    spread(group.map(({ lostMs }) => lostMs)),
    group.flatMap(({ violations }) => violations).length,
  ]);
  const peer = `lost ${spread(litestream.map(({ lostMs }) => lostMs))}, ${megabytes(median(litestream.map(({ memoryBytes }) => memoryBytes)))}`;
  return {
    figures: { cuts, litestream },
    table: `${tableOf(['Power cut', 'Count', 'Until it answers', 'Lost', 'Violations'], rows)}Litestream: ${peer}`,
  };
}

/**
 * Injects mixed faults into databases on replicated volumes, and counts the violations. An interrupted run continues,
 * if the executable is the same.
 */
export async function runFaults({ brief }: SuiteOptions): Promise<SuiteResult> {
  const count = brief ? 3 : FAULTS;
  const file = join(DIST, `volume-faults-${hash('sha256', readFileSync(robonetProgram())).slice(0, 12)}.jsonl`);
  await debianImages();
  const runMesh = (service: string): Promise<unknown> =>
    measuredInLab('bench/volumes/faults.ts', file, String(count), 'mixed', service);
  const results = readOutcomes(file).length >= count ? [] : await Promise.allSettled(SERVICES.map(runMesh));
  const figures = readOutcomes(file);
  if (figures.length < count) throw results.find((result) => result.status === 'rejected')?.reason;
  const rows = [...Map.groupBy(figures, ({ kind }) => kind)].map(([kind, outcomes]) => {
    const effects = outcomes.flatMap((outcome) => outcome.effects);
    return [
      kind,
      outcomes.length,
      outcomes.filter(({ failure }) => failure !== undefined).length,
      ...VIOLATIONS.map((name) => effects.filter(({ violations }) => violations.includes(name)).length),
      seconds(Math.max(...effects.map(({ lostAfterMs }) => lostAfterMs))),
    ];
  });
  return {
    figures,
    table: tableOf(['fault', 'count', 'no recovery', ...VIOLATIONS, 'acknowledged after the fault, at most'], rows),
  };
}

export async function runSize({ brief }: SuiteOptions): Promise<SuiteResult> {
  const figures = (await measuredInLab(
    'bench/volumes/size.ts',
    ...(brief ? ['20', '200'] : ['1000', '10000']),
  )) as SizeFigures;
  const { small, large, pausesMs, smallMs, largeMs } = figures;
  const times = `${smallMs.toFixed(0)} ms at ${small} MB, ${largeMs.toFixed(0)} ms at ${large} MB; ratio ${(largeMs / smallMs).toFixed(2)}`;
  return {
    figures,
    table: `Pause during a move of ${small} MB: ${spread(pausesMs)}\nReplication of one change: ${times}`,
  };
}

export async function runFirstCopy({ brief, rounds }: SuiteOptions): Promise<SuiteResult> {
  const size = brief ? '200' : '2000';
  const figures = await measuredInLab('bench/volumes/first-copy.ts', size, String(rounds));
  const { robonet, ssh } = figures as Record<'robonet' | 'ssh', number>;
  const rates = `roboNet ${robonet.toFixed(0)} MB/s, btrfs send through ssh ${ssh.toFixed(0)} MB/s`;
  return { figures, table: `First copy of ${size} MB: ${rates}; ratio ${(robonet / ssh).toFixed(2)}` };
}

export async function runPgbench({ brief, rounds }: SuiteOptions): Promise<SuiteResult> {
  await debianImages();
  const figures = (await measuredInLab(
    'bench/volumes/pgbench.ts',
    ...(brief ? ['1', '4'] : [String(rounds), '8']),
  )) as PgbenchFigures;
  const plain = median(figures.plain);
  const replicated = median(figures.replicated);
  // The machine's speed drifts, so each round is compared with its own neighbour.
  const ratios = figures.replicated.map((rate, round) => rate / (figures.plain[round] ?? NaN));
  const spread = `${Math.min(...ratios).toFixed(2)} to ${Math.max(...ratios).toFixed(2)}`;
  return {
    figures,
    table: `pgbench per second: plain folder ${plain.toFixed(0)}, replicated volume ${replicated.toFixed(0)}; median ratio ${median(ratios).toFixed(2)} (${spread})`,
  };
}

export async function runCost({ brief, idleSeconds = brief ? 10 : 70 }: SuiteOptions): Promise<SuiteResult> {
  const figures = (await measuredInLab(
    'bench/volumes/cost.ts',
    String(idleSeconds),
    String(brief ? 10 : SETTLING_SECONDS),
  )) as CostFigures;
  const { periodMs, commits, busy, idle } = figures;
  const rowsOf = (state: string, usages: readonly Usage[]): (number | string)[][] =>
    usages.map(({ writtenBytes, journalLines, cpuMs, memoryBytes }, index) => [
      `${state}, ${['plain folder', 'holder', 'standby'][index]}`,
      Math.ceil((1_000 * writtenBytes) / periodMs),
      journalLines,
      `${((100 * cpuMs) / periodMs).toFixed(1)} %`,
      megabytes(memoryBytes),
    ]);
  const table = tableOf(
    ['SQLite', 'Bytes written per second', 'Journal lines', 'CPU', 'Memory'],
    [...rowsOf('busy', busy), ...rowsOf('idle', idle)],
  );
  return { figures, table: `${table}Commits while busy: ${commits.join(' and ')}` };
}

export async function runFullDisk({ nodes }: SuiteOptions): Promise<SuiteResult> {
  const figures: FullDiskFigures[] = [];
  for (const count of nodes === undefined ? [1, 3] : [nodes])
    figures.push(...((await measuredInLab('bench/volumes/full-disk.ts', String(count))) as FullDiskFigures[]));
  const lines = figures.map(
    (row) =>
      `${row.nodes} nodes, ${row.place}: ${row.failed} of ${row.failed + row.written} writes failed, ${(row.leftBytes / 1e6).toFixed(0)} MB left, ${row.hasMoved ? 'moved' : 'not moved'}`,
  );
  return { figures, table: lines.join('\n') };
}
