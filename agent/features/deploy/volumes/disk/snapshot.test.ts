import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { SNAPSHOT } from './shell/scripts.ts';

test.each([
  ['after the fields is ignored', 'echo Generation: 7; echo Gen at creation: 7', / unchanged\0$/],
  ['in place of the fields is reported', ':', / no snapshot was taken: ERROR: Subvolume not found/],
])('an error that btrfs prints %s', (_case, fields, expected) => {
  const copy = mkdtempSync(join(tmpdir(), 'snapshot-'));
  onTestFinished(() => rmSync(copy, { recursive: true }));
  mkdirSync(join(copy, 'live-1/data'), { recursive: true });
  const btrfs = `#!/bin/sh\n[ "$2" = show ] || exit 0\n${fields}\necho 'ERROR: Subvolume not found' >&2; exit 1`;
  writeFileSync(join(copy, 'btrfs'), btrfs, { mode: 0o755 });
  const words = [copy, 'live-1', 'data', '1-1-1', '1-2-2', ''];
  const env = { PATH: `${copy}:${process.env.PATH}` };
  expect(execFileSync('sh', ['-c', SNAPSHOT, 'sh', ...words], { env, encoding: 'utf8' })).toMatch(expected);
});
