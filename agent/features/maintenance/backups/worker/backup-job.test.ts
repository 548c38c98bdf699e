/** Whole runs over months of changed dates: what they keep, and what they report. */
import { execFileSync } from 'node:child_process';
import { cpSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { StoreKey } from '#agent/features/storage/objects/public/store-key.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { DAY, HOUR, MINUTE } from '#core/time/time.ts';
import { BackupSource } from '#test/kit/backup-source.ts';
import { BackupFolder } from '../format/backup-folder.ts';
import { backUp } from './backup-job.ts';
import { fetchFiles } from '../browse/browse.ts';
import { DEFAULT_PERIODS } from '../model/history.ts';
import { historyProblems } from '../reports/history-report.ts';
import { RESTIC } from '../restic/port.ts';
import { chooseObjects } from '../restore/restore-choice.ts';
import { SavedState } from '../format/saved-state.ts';
import { LocalStorage } from '../storage/local-storage.ts';

/** The fixture has three generations from the minutes after this time, with this key. */
const START = Date.UTC(2026, 11, 31, 3);
const KEY = Buffer.alloc(32, 7);
let top, source, now;

const sh = (script) => execFileSync('bash', ['-ec', script], { cwd: top });
const open = () => new BackupFolder(new LocalStorage(join(top, 'backup')), new StoreKey(KEY));
const fetched = (path, asOf?) => text(fetchFiles(open(), { path, asOf }));
const numbers = () => Promise.all([open(), open().volumes(), open().mesh()].map((folder) => folder.numbers()));
const problems = () => historyProblems([source.known], now, () => []).filter(({ code }) => code === 'BACKUP_DATA_LOST');

/** A scheduled run, after the time has passed and the script has changed the data. */
function run(afterMs, script = '', input = {}) {
  now += afterMs;
  sh(script);
  const keys = async () => ({ storeKey: KEY.toString('hex'), secretsKeys: [], targets: {} });
  const output = { note() {}, line() {}, progress() {} };
  return backUp(
    { target: join(top, 'backup'), systemDisk: true, isScheduled: true, isDue: true, ...input },
    { client: source, signal: new AbortController().signal, output, keys, env: {} },
  );
}

beforeEach(() => {
  top = mkdtempSync(join(tmpdir(), 'backup-job-'));
  source = new BackupSource(top);
  source.known.schedule = { everyMs: DAY, keep: 1, ended: null };
  now = START;
  vi.spyOn(systemClock, 'wall').mockImplementation(() => now);
  sh('printf precious >data/letter; printf film >media/film');
});
afterEach(() => {
  vi.restoreAllMocks();
  rmSync(top, { recursive: true });
});

test('failed, manual and repeated runs leave the scheduled generation whole, also with a --keep of their own', async () => {
  await run(0);
  const change = async (afterMs, input = {}) => {
    source.stored = String(now);
    return run(afterMs, `printf ${now} >data/letter`, input);
  };
  await change(HOUR, { isDue: false, keep: 1 });
  await change(HOUR);
  sh('mv media away');
  for (const afterMs of [DAY, MINUTE, 2 * DAY]) expect((await change(afterMs)).isGood).toBe(false);
  expect(await fetched('notes/data/letter', START)).toBe('precious');
  expect((await SavedState.open(open(), START, [])).manifest.volumes).toBe(1);

  sh('mv away media');
  await change(MINUTE);
  expect((await numbers()).slice(1)).toEqual([[6, 7], [7]]);
  expect(source.known.lastGood.reach).toEqual({ notes: now, films: now });
});

test('retries expire no generation of the stored files', async () => {
  source.known.schedule.keep = 2;
  await run(0);
  sh('mv media away');
  for (const day of [1, 2, 3]) {
    source.stored = `day ${day}`;
    await run(DAY);
  }
  expect(await open().numbers()).toContain(1);
});

test('a kept generation keeps the data that it shares with a later one that expires', async () => {
  source.known.schedule.periods = { daily: 0, weekly: 0, monthly: 2 };
  await run(-9 * DAY);
  const oldest = now;
  await run(DAY, 'printf another >media/film');
  source.stored = 'second';
  await run(DAY, 'printf replaced >data/letter');
  await run(DAY, 'printf replaced! >data/letter');
  expect((await numbers())[2]).toEqual([1, 4]);
  expect(await fetched('notes/data/letter', oldest)).toBe('precious');
  expect((await run(MINUTE, '', { verifiesAll: true })).findings).toEqual([]);
});

test('a backup of 7c9d13a4 keeps all its generations through the upgrade', async () => {
  cpSync('test/fixtures/backup-7c9d13a4', join(top, 'backup'), { recursive: true });
  source.known.schedule.keep = 3;
  await run(HOUR, '', { isDue: false });
  await run(DAY, 'printf another >data/letter');
  for (const each of await numbers()) expect(each.slice(0, 4)).toEqual([1, 2, 3, 4]);
  for (const minute of [1, 2, 3])
    for (const path of ['notes/data/letter', '/srv/media/film'])
      expect(await fetched(path, START + minute * MINUTE)).toBe(`run ${minute}`);
  expect(source.known.lastGood.reach).toEqual({ notes: START + MINUTE, films: START + MINUTE });
});

test('the count that version 0.4 would prune by spares the weekly and monthly generations', async () => {
  source.known.schedule.periods = DEFAULT_PERIODS;
  await run(0);
  expect((await open().readGeneration(1)).generation.keep).toBe(1_000);
  source.known.schedule = null;
  await run(DAY, 'printf another >data/letter', { isDue: false });
  expect(await fetched('notes/data/letter', START)).toBe('precious');
});

test.each([
  ['notes/data', 'data', 'rm data/letter; printf 1 >data/log', 'shrunk from 5 KiB to 1 B'],
  ['/srv/media', 'media', 'rm media/letter media/film; printf 1 >media/log', 'shrunk from 5 KiB to 1 B'],
  ['/srv/media', 'media', 'rm media/letter media/film; seq 5000 >media/log; rm media/[abc]', 'lost most of its files'],
])('a loss in %s is told once, and the generation before it stays', async (path, folder, script, told) => {
  await run(0, `yes | head -c 5120 >${folder}/letter; touch media/{a,b,c}`);
  expect((await run(DAY, script)).findings).toEqual([expect.stringContaining(told)]);
  expect((await run(DAY, `printf 2 >>${folder}/log`)).findings).toEqual([]);
  expect(problems()).toMatchObject([
    { text: expect.stringContaining(path), next: expect.stringContaining('2026-12-31T03:00:00Z') },
  ]);
  expect(await fetched(`${path}/letter`, START)).toHaveLength(5_120);
  expect((await SavedState.open(open(), START, [])).time).toBe(START);

  await run(MINUTE, '', { allowsShrink: true });
  expect([problems(), (await numbers()).slice(1).flat()]).toEqual([[], expect.not.arrayContaining([1])]);
});

test('a loss is told although another app fails, and no longer when the data is back', async () => {
  await run(0);
  await run(DAY, 'mv data/letter .; mv media away');
  expect(problems()).toHaveLength(1);
  await run(HOUR, 'mv letter data');
  expect(problems()).toEqual([]);
});

test('a folder that is replaced by an older, empty one counts as a missing mount', async () => {
  source.restic = RESTIC.linux();
  await run(0, 'mkdir -p below media/disk; touch -d 2020-01-01 below; printf x >media/disk/a; touch media/{a,b}');
  const { findings } = await run(DAY, 'mv media/disk away; mv below media/disk');
  expect(findings).toEqual([expect.stringContaining('/srv/media/disk has lost its files')]);
  expect(await fetched('/srv/media/disk/a', START)).toBe('x');
});

test('a cache that is emptied again and again is told once, and again only if it stays empty', async () => {
  const told = [];
  await run(0, 'seq 3000 >data/cache');
  for (const size of [2_000, 5_000, 1_500]) {
    told.push(...(await run(DAY, 'rm data/cache')).findings);
    told.push(...(await run(DAY, `seq ${size} >data/cache`)).findings);
  }
  await run(DAY, 'rm data/cache');
  expect([told.length, problems()]).toEqual([1, []]);
  expect((await numbers())[2]).toHaveLength(3);
  await run(8 * DAY);
  expect(problems()).toHaveLength(1);
});

test('moved files, an emptied journal and a new exclusion are no loss', async () => {
  await run(0, 'seq 3000 >data/big; seq 30000 >data/db-wal');
  await run(DAY, 'mkdir data/new; mv data/big data/letter data/new; : >data/db-wal');
  await run(DAY, '', { excludes: ['notes/data/new'] });
  expect(source.known.lastGood.losses).toEqual([]);
});

test('a volume that a restore has left out is not passed off as current when its app begins anew', async () => {
  await run(0);
  source.lastRestore = { isFinished: true, missing: ['service notes'], more: 0 };
  source.stored = 'second';
  await run(DAY, 'printf "a fresh start, and larger" >data/letter');
  await run(DAY, 'printf more >>data/letter');
  expect(source.known.lastGood).toMatchObject({ partialApps: ['notes'], losses: [{ cause: 'restore' }] });
  expect(await fetched('notes/data/letter', START)).toBe('precious');
  await expect(chooseObjects(open(), undefined, { app: 'notes', asOf: START })).resolves.toBeDefined();
  source.lastRestore.missing = [];
  await run(DAY);
  expect(source.known.lastGood.partialApps).toEqual([]);
});
