import { spawnSync } from 'node:child_process';
import { globSync } from 'node:fs';
import { resolve } from 'node:path';
import { expect, test } from 'vitest';

test("shellcheck accepts the agent's scripts", () => {
  const cwd = resolve(import.meta.dirname, '..');
  const files = globSync('{agent,core}/**/*.sh', { cwd });
  const { status, stdout } = spawnSync('shellcheck', ['--format=gcc', ...files], { cwd, encoding: 'utf8' });
  expect(stdout).toBe('');
  expect(status).toBe(0);
});
