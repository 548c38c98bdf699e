import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { packFolder, unpackInto } from './folders.ts';
import { linuxFolders } from '../disk/linux-folders.ts';

vi.mock('#agent/platform/workloads/root-script.ts', () => ({
  streamAsRoot: ({ script, words }) => [execFileSync('sh', ['-euc', script, 'sh', ...words])],
  runAsRoot: async ({ script, words, input = [] }) =>
    execFileSync('sh', ['-euc', script, 'sh', ...words], {
      input: Buffer.concat(input),
      stdio: 'pipe',
      encoding: 'utf8',
    }),
}));

test.each(['gnu', 'posix', 'ustar'])('only a complete %s archive is unpacked', async (format) => {
  const root = mkdtempSync(join(tmpdir(), 'robonet-folders-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  mkdirSync(join(root, 'source'));
  // The file's zeros look like an end marker.
  writeFileSync(join(root, 'source/a'), Buffer.alloc(1024));
  writeFileSync(join(root, 'source/b'), 'last');
  const archive = execFileSync('tar', [`--format=${format}`, '-c', '-C', join(root, 'source'), 'a', 'b']);
  const unpack = (bytes) => unpackInto(linuxFolders, join(root, 'data'), [bytes]);

  await unpack(archive);
  expect(readdirSync(join(root, 'data'))).toEqual(['a', 'b']);
  const betweenFiles = format === 'posix' ? 2560 : 1536;
  for (const length of [betweenFiles, betweenFiles + 100, archive.indexOf('last') + 512])
    await expect(unpack(archive.subarray(0, length))).rejects.toThrow(/^it is incomplete/m);
  for (const bytes of [Buffer.alloc(0), Buffer.alloc(10_240), archive.subarray(0, 700)])
    await expect(unpack(bytes)).rejects.toThrow('cannot be unpacked');
  expect(existsSync(join(root, 'data'))).toBe(false);
});

test('one entry is packed by its exact name, and never through a link', async () => {
  const root = mkdtempSync(join(tmpdir(), 'robonet-folders-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const volume = join(root, 'data');
  mkdirSync(join(volume, '-x'), { recursive: true });
  writeFileSync(join(volume, '-x/a *\\n'), 'inside');
  writeFileSync(join(root, 'other'), 'outside');
  symlinkSync(root, join(volume, 'link'));
  const read = async (path) =>
    execFileSync('tar', ['-xO'], {
      input: Buffer.concat(await Array.fromAsync(packFolder(linuxFolders, volume, path))),
    }).toString();
  expect(await read('-x/a *\\n')).toBe('inside');
  expect(await read('link')).toBe('');
  for (const path of ['link/other', 'absent']) await expect(read(path)).rejects.toThrow('has no file or folder');
});
