import { spawnSync } from 'node:child_process';
import { resolve } from 'node:path';
import { expect, test } from 'vitest';

const main = resolve(import.meta.dirname, '../../../agent/main.ts');
const run = (words) => spawnSync('sh', ['-c', `"$0" "$1" kv ${words}`, process.execPath, main], { encoding: 'utf8' });

test('an argument that is not UTF-8 is refused, and a real replacement character is not', () => {
  expect(run(String.raw`put --help "$(printf 'caf\351')"`)).toMatchObject({
    status: 64,
    stderr: expect.stringContaining('is not UTF-8'),
  });
  expect(run('put --help caf\ufffd').status).toBe(0);
});

test('a group without its subcommand shows its own help', () => {
  expect(run('')).toMatchObject({ status: 64, stderr: expect.stringMatching(/^Usage: robonet kv /) });
});
