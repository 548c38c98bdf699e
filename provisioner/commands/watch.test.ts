import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { runProgram } from '#core/node/command-line/run.ts';
import { program } from './program.ts';

test('an appliance that believes new host keys has no password to tell, of all machines or of invited ones: any machine can take their names', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'watch-'));
  const inventory = join(folder, 'hosts.yaml');
  writeFileSync(inventory, 'hosts:\n  - host: attic\n    password_file: secret\n');
  const watch = async (...words: readonly string[]): Promise<number> => {
    const sink = { write: () => true };
    return runProgram(program, {
      argv: ['--watch', ...words],
      env: { HOME: folder },
      stdout: sink,
      stderr: sink,
      signal: AbortSignal.timeout(5_000),
    });
  };
  expect(await watch('--accept-new', '--password-file', join(folder, 'secret'))).toBe(64);
  expect(await watch('--accept-new', '--inventory', inventory)).toBe(64);
  rmSync(folder, { recursive: true });
});
