import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pack } from 'tar-stream';
import { expect, onTestFinished, test } from 'vitest';
import { packPath, unpackTo } from './local-archive.ts';

test('an archive writes nothing outside its target, and a folder survives the round trip', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'local-archive-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const archive = pack();
  archive.entry({ name: 'top', type: 'directory' });
  archive.entry({ name: 'top/../outside' }, 'x');
  archive.entry({ name: 'top/link', type: 'symlink', linkname: '..' });
  archive.entry({ name: 'top/file' }, 'x');
  archive.finalize();
  expect(await unpackTo(join(folder, 'one'), archive)).toEqual(['top/../outside', 'top/link']);
  await unpackTo(join(folder, 'two'), packPath(join(folder, 'one'), 'any'));
  expect(readdirSync(folder, { recursive: true, encoding: 'utf8' }).sort()).toEqual([
    'one',
    'one/file',
    'two',
    'two/file',
  ]);
});
