import { expect, test } from 'vitest';
import { secretOf } from '../model/keys.ts';
import { backupSetUp } from './set-up-kind.ts';

const settings = { path: 's3://bucket/home', everyMs: 60_000, keep: 3, systemDisk: false };
const credentials = { ciphertext: 'sealed', readers: [{ aid: 'attic' }] };
const order = { settings, credentials };
const SECRET = `secrets/approved/${secretOf(settings.path)}`;
const SCHEDULE = 'backups/approved/schedules/1';
const schedule = { ...settings, keepRuns: 3, host: 'any node' };

test.each([
  ['the credentials', true, SECRET, { ...credentials, setAt: 1 }],
  ['the schedule', true, SCHEDULE, schedule],
  ['other credentials', false, SECRET, { ...credentials, ciphertext: 'other' }],
  ['another secret', false, 'secrets/approved/token', credentials],
  ['another target', false, SCHEDULE, { ...schedule, path: 's3://other' }],
  ['a shorter history', false, SCHEDULE, { ...schedule, keepRuns: 1 }],
  ['a recovery key that was not asked for', false, 'backups/approved/recovery-key', null],
])('the voters approve %s: %s', (_, expected, key, value) => {
  const writes = [{ kind: 'put', key, value }];
  expect(backupSetUp.approves(order, { writes, stored: () => undefined })).toBe(expected);
});

test.each([
  ['backups.schedule', { ...settings, dryRun: false }, true],
  ['backups.schedule', { ...settings, node: 'shed' }, false],
  ['backups.forget', settings, false],
])('case %# of the calls that it may make', (method, input, expected) => {
  expect(backupSetUp.permits(order, { method, input })).toBe(expected);
});
