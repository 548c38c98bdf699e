/** The suite for held syncs: what they protect and what they cost, beside another version. */
import { join } from 'node:path';
import { run as runHousehold } from '#bench/household/run.ts';
import { measuredWithPrograms } from '#bench/in-lab.ts';
import type { SuiteOptions, SuiteResult } from '#bench/suite.ts';
import { debianImages } from '#test/lan/lab/debian-images.ts';
import type { SyncFault, SyncFigures, SyncSettings, SyncTimes } from './figures.ts';
import { tableOf } from './run.ts';

const PARTS = ['times', 'ssd', 'card', 'household'];
/** One of each kind shows whether the other version loses commits. */
const FAULTS_BESIDE = 3;

type Row = readonly (number | string)[];

export async function run(options: SuiteOptions): Promise<SuiteResult> {
  const { brief, beside, faults = brief ? 3 : 100, parts = brief ? ['times', 'ssd'] : PARTS } = options;
  const unknown = parts.find((part) => !PARTS.includes(part));
  if (unknown !== undefined) throw new Error(`there is no part ${unknown}; there are ${PARTS.join(', ')}`);
  await debianImages();
  const measure = async (dist: string | undefined, disk: 'card' | 'ssd', count: number): Promise<SyncFigures> => {
    const rounds = disk === 'ssd' && parts.includes('times') ? (brief ? 1 : options.rounds) : 0;
    const settings: SyncSettings = { disk, rounds, faults: parts.includes(disk) ? count : 0 };
    if (rounds + settings.faults === 0) return { faults: [], times: undefined };
    return (await measuredWithPrograms(dist, 'bench/volumes/syncs.ts', JSON.stringify(settings))) as SyncFigures;
  };
  const measureBoth = async (dist: string | undefined, count: number): Promise<Record<string, SyncFigures>> => ({
    ssd: await measure(dist, 'ssd', count),
    card: await measure(dist, 'card', count),
  });
  const own = await measureBoth(process.env['ROBONET_DIST'], faults);
  const other = beside === undefined ? {} : await measureBoth(join(beside, 'dist'), brief ? 0 : FAULTS_BESIDE);
  const household = parts.includes('household')
    ? await runHousehold({ ...options, parts: ['three-nodes', 'sqlite', 'cards'] })
    : undefined;
  const faultRows = [...faultRowsOf('this version', own), ...faultRowsOf('the other', other)];
  const tables = [
    tableOf(['Faults', 'Count', 'Commits lost', 'Failovers in power cuts', 'In all faults'], faultRows),
    tableOf(['On SSDs', 'This version', 'The other', 'Compared'], timeRowsOf(own['ssd']?.times, other['ssd']?.times)),
    household?.table ?? '',
  ];
  return { figures: { own, other, household: household?.figures }, table: tables.join('\n') };
}

function faultRowsOf(version: string, byDisk: Readonly<Record<string, SyncFigures>>): Row[] {
  const share = (faults: readonly SyncFault[], part: 'failovers' | 'lost', whole: 'confirmed' | 'databases'): string =>
    [part, whole].map((key) => faults.reduce((sum, fault) => sum + fault[key], 0)).join(' of ');
  return Object.entries(byDisk).flatMap(([disk, { faults }]) => {
    const cuts = faults.filter(({ kind }) => kind === 'power cut');
    const failovers = [cuts, faults].map((each) => share(each, 'failovers', 'databases'));
    return faults.length === 0
      ? []
      : [[`${version}, ${disk}`, faults.length, share(faults, 'lost', 'confirmed'), ...failovers]];
  });
}

function timeRowsOf(own: SyncTimes | undefined, other: SyncTimes | undefined): Row[] {
  if (own === undefined) return [];
  const row = (what: string, value: number, before: number | undefined, compare: (before: number) => string): Row => [
    what,
    value.toFixed(0),
    ...(before === undefined ? ['', ''] : [before.toFixed(0), compare(before)]),
  ];
  return [
    ...Object.entries(own.commitMs).map(([engine, ms]) =>
      row(`${engine}, a commit, ms`, ms, other?.commitMs[engine], (before) => `${(ms - before).toFixed(0)} ms more`),
    ),
    ...Object.entries(own.importMs).map(([engine, ms]) =>
      row(`${engine}, an import, ms`, ms, other?.importMs[engine], (before) => `rate × ${(before / ms).toFixed(2)}`),
    ),
    row('pgbench, per second', own.pgbench, other?.pgbench, (before) => `rate × ${(own.pgbench / before).toFixed(2)}`),
  ];
}
