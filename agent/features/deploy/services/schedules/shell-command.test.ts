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
  expect(run(command)).toMatchObject({ status: 3, stdout: '' });
});

test('a script that works is run as written, and a list without a shell stays as it is', () => {
  expect(run(`false || echo "a b" 'c|d' | cat`)).toMatchObject({ status: 0, stdout: 'a b c|d\n' });
  expect(strictCommand(['php', '-c', 'php.ini', 'cron.php'])).toEqual(['php', '-c', 'php.ini', 'cron.php']);
});

const folder = mkdtempSync(join(tmpdir(), 'shell-'));
afterAll(() => rmSync(folder, { recursive: true }));

test('in an image with only sh, a failed pipeline is no success either', () => {
  symlinkSync('/bin/sh', join(folder, 'sh'));
  expect(run('(exit 3) | true', folder).status).not.toBe(0);
  expect(run('echo ok', folder).stdout).toBe('ok\n');
});
