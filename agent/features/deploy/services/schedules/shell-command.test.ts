import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { strictCommand } from './shell-command.ts';

function run(command, PATH = process.env['PATH']) {
  const [program, ...words] = strictCommand(command);
  return spawnSync(program, words, { env: { PATH }, encoding: 'utf8' });
}

test.each([
  ['(exit 3) | cat'],
  ['(exit 3); echo done'],
  ['(exit 3) | cat && echo renamed'],
  ["sh -c '(exit 3) | cat'"],
  ['/bin/bash -c "(exit 3) | cat"'],
  [['sh', '-c', '(exit 3) | cat']],
  [['/bin/sh', '-ec', '(exit $1) | cat', 'name', '3']],
  [['bash', '-c', '(exit 3) | cat']],
])('%j fails', (command) => {
  const { status, stdout } = run(command);
  expect(status).toBeGreaterThan(0);
  expect(stdout).toBe('');
});

test.each([
  ['seq 1000000 | head -n 1; echo done', '1\ndone\n'],
  ['seq 3 | grep x | wc -l; echo done', '0\ndone\n'],
  ["bash -c 'yes | grep -q y; echo done'", 'done\n'],
  [['sh', '-c', 'yes "$1" | head -n 1', 'name', 'a|b'], 'a|b\n'],
  ['set -o pipefail; seq 1 | cat', '1\n'],
])('%j succeeds', (command, stdout) => {
  expect(run(command)).toMatchObject({ status: 0, stdout });
});

test('a script that works is run as written, and a list without a shell stays as it is', () => {
  expect(run(`false || echo "a b" 'c|d' | cat`)).toMatchObject({ status: 0, stdout: 'a b c|d\n' });
  expect(strictCommand(['php', '-c', 'php.ini', 'cron.php'])).toEqual(['php', '-c', 'php.ini', 'cron.php']);
});

const folder = mkdtempSync(join(tmpdir(), 'shell-'));
afterAll(() => rmSync(folder, { recursive: true }));

test('in an image with only sh, a pipeline fails only if one of its commands does', () => {
  symlinkSync('/bin/sh', join(folder, 'sh'));
  expect(run('(exit 3) | true', folder).status).not.toBe(0);
  expect(run('true | echo ok', folder).stdout).toBe('ok\n');
});
