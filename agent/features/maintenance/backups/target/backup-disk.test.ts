import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { afterAll, expect, test, vi } from 'vitest';
import { fakeBackupDisk } from '#test/sim/agents/fakes/backup-disk.ts';
import { BACKUP_DISK, readDisk } from './backup-disk.ts';

vi.mock('#agent/platform/workloads/root-script.ts', () => {
  const run = ({ script, words }) => execFileSync('sh', ['-euc', script, 'sh', ...words], { stdio: 'pipe' });
  return { streamAsRoot: (script) => [run(script)], runAsRoot: async (script) => String(run(script)) };
});

const path = mkdtempSync(join(tmpdir(), 'backup-disk-'));
afterAll(() => rmSync(path, { recursive: true }));
const layout =
  'mkdir generations other; printf sealed | tee generations/1.a generations/notes other/1; ln -s other data';
execFileSync('sh', ['-c', layout], { cwd: path });

const disks = { linux: BACKUP_DISK.linux(), fake: fakeBackupDisk({ call: async (_name, _ms, effect) => effect() }) };
function read(request, disk = disks.linux) {
  const platform = { machine: { use: () => disk } };
  return text(readDisk(platform, { path, folder: 'generations/', ...request }));
}

test.each(Object.entries(disks))('the %s disk lists and reads the files of a backup', async (_, disk) => {
  expect(await read({}, disk)).toBe('[["1.a",6]]');
  expect(await read({ name: '1.a' }, disk)).toBe('sealed');
  expect(await read({ name: '2.a' }, disk)).toBe('');
  expect(await read({ folder: 'volumes/data/' }, disk)).toBe('[]');
});

test('no other file is read', async () => {
  for (const request of [{ name: 'notes' }, { name: '../other/1' }, { folder: 'other/' }])
    await expect(read(request)).rejects.toThrow('not a file of a backup');
  await expect(read({ folder: 'data/', name: '1' })).rejects.toThrow('data/1 is behind a link');
  expect(await read({ path: join(path, 'other'), folder: '', name: '1' })).toBe('');
});
