import { execFileSync } from 'node:child_process';
import { resolve } from 'node:path';
import { expect, test } from 'vitest';
import { suites } from './suites.ts';

test('the help names every suite, and starts no program', () => {
  const bootstrap = resolve(import.meta.dirname, '../scripts/bootstrap.mjs');
  const help = execFileSync(process.execPath, ['--permission', '--allow-fs-read=*', bootstrap, 'bench', '--help']);
  expect(/Suites:([^]*)Options:/.exec(String(help))[1].match(/\S+/g)).toEqual(Object.keys(suites).sort());
});
