import { spawnSync } from 'node:child_process';
import { mkdtempSync, realpathSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { MOUNT_FUNCTIONS } from './container-mounts.ts';

test("a volume's folder is created and bound, but not through a link", () => {
  const volume = realpathSync(mkdtempSync(join(tmpdir(), 'subpath-')));
  onTestFinished(() => rmSync(volume, { recursive: true }));
  symlinkSync('a', join(volume, 'link'));
  const script = `${MOUNT_FUNCTIONS}\ninstall() { :; }; umount() { :; }; mount() { pwd -P; }; hold_folder "$@"`;
  const hold = (...parts) =>
    spawnSync('sh', ['-ec', script, 'sh', join(volume, 'point'), volume, ...parts], { encoding: 'utf8' });
  expect(hold('a', 'b')).toMatchObject({ status: 0, stdout: `${volume}/a/b\n` });
  expect(hold('link', 'b')).toMatchObject({ status: 1, stdout: '' });
});
