import { mkdtempDisposableSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { mountedFilesOf, writeFiles } from './export-files.ts';

test('a container of any user can read an exported secret, and no other user of the computer can', () => {
  using scratch = mkdtempDisposableSync(join(tmpdir(), 'export-'));
  const place = (path) => join(scratch.path, 'vault', path);
  const files = {
    'compose.yaml': `services: {web: {image: a, secrets: [key], env_file: app.env, volumes: ['./app.env:/e:ro']}}
secrets: {key: {file: ./keys/master}}`,
    'keys/master': { content: 'mv8Q' },
    'app.env': 'A=1',
    '.env': 'B=2',
  };
  const placed = Object.entries(files).map(([path, file]) => [place(path), file]);
  writeFiles(place(''), placed, mountedFilesOf('vault', { files }).map(place));
  const modes = ['', 'keys/master', 'app.env', '.env'].map((path) => (statSync(place(path)).mode & 0o777).toString(8));
  expect(modes).toEqual(['700', '644', '644', '600']);
});
