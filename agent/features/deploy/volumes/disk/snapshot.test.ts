import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { SNAPSHOT, SNAPSHOT_TOGETHER } from './shell/scripts.ts';

test.each([
  ['after the fields is ignored', 'echo Generation: 7; echo Gen at creation: 7', / unchanged\0$/],
  ['in place of the fields is reported', ':', / no snapshot was taken: ERROR: Subvolume not found/],
])('an error that btrfs prints %s', (_case, fields, expected) => {
  const copy = mkdtempSync(join(tmpdir(), 'snapshot-'));
  onTestFinished(() => rmSync(copy, { recursive: true }));
  mkdirSync(join(copy, 'live-1/data'), { recursive: true });
  const btrfs = `#!/bin/sh\n[ "$2" = show ] || exit 0\n${fields}\necho 'ERROR: Subvolume not found' >&2; exit 1`;
  writeFileSync(join(copy, 'btrfs'), btrfs, { mode: 0o755 });
  const words = [SNAPSHOT_TOGETHER, copy, 'live-1', 'data', '1-1-1', '1-2-2', ''];
  const env = { PATH: `${copy}:${process.env.PATH}` };
  expect(execFileSync('sh', ['-c', SNAPSHOT, 'sh', ...words], { env, encoding: 'utf8' })).toMatch(expected);
});

test('each copy in a batch gets its own outcome, and one without its new snapshot keeps its old snapshots', () => {
  const pool = mkdtempSync(join(tmpdir(), 'snapshot-'));
  onTestFinished(() => rmSync(pool, { recursive: true }));
  const copies = ['a', 'b', 'c'].map((name) => join(pool, name));
  for (const copy of copies) mkdirSync(join(copy, 'snapshots/1-1-1'), { recursive: true });
  // These folders are no subvolumes, so the kernel refuses their snapshots.
  for (const copy of copies.slice(0, 2)) mkdirSync(join(copy, 'live-1/data'), { recursive: true });
  const orders = copies.flatMap((copy) => [copy, 'live-1', 'data', '', '1-2-2', '1-1-1']);
  const output = execFileSync('sh', ['-euc', SNAPSHOT, 'sh', SNAPSHOT_TOGETHER, ...orders], { encoding: 'utf8' });
  expect(output.replaceAll(`${pool}/`, '').split('\0').slice(0, -1).sort()).toEqual([
    expect.stringMatching(/^a no snapshot was taken: \w/),
    expect.stringMatching(/^b no snapshot was taken: \w/),
    'c lost',
  ]);
  expect(copies.filter((copy) => !existsSync(join(copy, 'snapshots/1-1-1')))).toEqual([]);
});
