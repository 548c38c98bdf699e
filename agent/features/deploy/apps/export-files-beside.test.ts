import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { expect, onTestFinished, test } from 'vitest';
import { besideRunning, besideStopped } from './export-files-beside.ts';

test('an export names the WAL in the volume of a stopped app', async () => {
  const folder = mkdtempSync(`${tmpdir()}/export-`);
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const store = `${folder}/volume/.robonet-beside/web/app.db.companions`;
  mkdirSync(store, { recursive: true });
  for (const path of [`${folder}/volume/app.db`, `${store}/stored.app.db-wal`, `${store}/unused.app.db-wal`])
    writeFileSync(path, 'x'.repeat(300_000));
  execFileSync('tar', ['-cf', `${folder}/volume.tar`, '-C', `${folder}/volume`, '.']);
  expect(await besideStopped(`${folder}/volume.tar`)).toEqual([expect.stringMatching(/^app.db-wal, which Docker/)]);
});

test('an export of a running app names each writable mounted file', () => {
  const mounts = [false, true].map((readOnly) => ({ type: 'volume', isFile: true, readOnly, target: `/${readOnly}` }));
  expect(besideRunning('web', { mounts })).toEqual([expect.stringContaining('beside web:/false')]);
});
