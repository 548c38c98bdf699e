/** What collection costs in CPU, memory and disk writes, beside node_exporter scraped at the same interval. */
import { measuredInLab } from '#bench/in-lab.ts';
import type { SuiteOptions, SuiteResult } from '#bench/suite.ts';

type Usage = Readonly<Record<'cpuMsPerMinute' | 'residentBytes' | 'anonymousBytes', number>>;
type Figures = Readonly<
  Record<'on' | 'off' | 'exporter', Usage> & Record<'historyBytesPerDay' | 'idleBytesPerDay', number>
>;

const megabytes = (bytes: number): string => `${(bytes / 1e6).toFixed(1)} MB`;

export async function run({ idleSeconds = 120, say }: SuiteOptions): Promise<SuiteResult> {
  say(`monitoring: two meshes settle, then idle for ${String(idleSeconds)} s`);
  const figures = (await measuredInLab('bench/monitoring/inside.ts', String(idleSeconds))) as Figures;
  const { on, off, exporter, historyBytesPerDay, idleBytesPerDay } = figures;
  const difference = {
    cpuMsPerMinute: on.cpuMsPerMinute - off.cpuMsPerMinute,
    residentBytes: on.residentBytes - off.residentBytes,
    anonymousBytes: on.anonymousBytes - off.anonymousBytes,
  };
  const rows = Object.entries({
    'agent, collection on': on,
    'agent, collection off': off,
    collection: difference,
    node_exporter: exporter,
  }).map(
    ([name, usage]) =>
      `| ${name} | ${usage.cpuMsPerMinute.toFixed(0)} ms | ${megabytes(usage.residentBytes)} | ${megabytes(usage.anonymousBytes)} |`,
  );
  const writes = `Written per day: ${megabytes(historyBytesPerDay)} of history (replayed) + ${megabytes(idleBytesPerDay)} otherwise (extrapolated)`;
  return {
    figures,
    table: ['| | CPU per minute | resident | anonymous |', '|---|---|---|---|', ...rows, '', writes].join('\n'),
  };
}
