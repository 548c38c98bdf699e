import { expect, test } from 'vitest';
import { DAY } from '#core/time/time.ts';
import { appBackupOf } from './coverage.ts';
import { backups as feature } from '../feature.ts';
import { NODE_GONE } from '../model/keys.ts';
import { missingProblem } from './obligations.ts';

const NOW = 100 * DAY;
const backup = (days, partialApps = []) => ({
  host: 'a',
  path: `/mnt/${days}`,
  schedule: null,
  lastGood: { at: NOW - days * DAY, apps: ['wiki'], partialApps },
});
const ended = (known, why) => ({ ...known, schedule: { ended: why } });

test.each([
  ['no backup', [], [], ['wiki']],
  ['no backup, accepted', [], ['wiki'], []],
  ['no backup, accepted only in part', [], ['a part of wiki'], ['wiki']],
  ['a backup whose disk has left with its node', [ended(backup(1), NODE_GONE)], [], ['wiki']],
  ['a backup to S3 whose node has left', [{ ...ended(backup(1), NODE_GONE), path: 's3://home' }], [], []],
  ['an old backup whose schedule has ended', [ended(backup(40), 'ada is not an admin')], [], ['wiki']],
  ['an old backup', [backup(40)], [], ['wiki']],
  ['a partial backup', [backup(1, ['wiki']), backup(40)], [], ['a part of wiki']],
  ['a partial and a whole backup', [backup(1, ['wiki']), backup(2)], [], []],
])('the risks of an app with %s', (_case, backups, accepted, expected) => {
  expect(missingProblem({ subjects: ['wiki'], backups, accepted }, NOW).flatMap(({ risks }) => risks)).toEqual(
    expected,
  );
});

test('a backup whose disk has left with its node counts only for the replacement of that node', () => {
  const backups = [ended(backup(1), NODE_GONE), backup(9)];
  expect(appBackupOf({ name: 'wiki' }, backups)).toMatchObject({ target: '/mnt/9', departed: { target: '/mnt/1' } });
  expect(appBackupOf({ name: 'wiki' }, backups.slice(0, 1))).toMatchObject({ backedUpAt: null });
});

test('an app is not partly backed up if another target holds all of it', () => {
  expect(appBackupOf({ name: 'wiki' }, [backup(1, ['wiki']), backup(2)])).toMatchObject({
    isPartial: false,
    target: '/mnt/2',
  });
});

test.each([
  ['a', [], true],
  ['any node', ['a'], true],
  ['any node', ['b'], false],
  ['b', ['a'], false],
])('a runs a schedule on %s whose credentials %j have: %s', async (host, readers, expected) => {
  const store = { local: { list: () => ({ entries: [{ value: { host, path: 's3://bucket' } }] }) } };
  expect(await feature.runsBackups({ store, use: () => ({ readers: () => readers }) }, 'a')).toBe(expected);
});
