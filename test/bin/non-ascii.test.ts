import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { native, root, run } from '#test/bin/executables.ts';

test('an executable keeps the non-ASCII text of its source', async () => {
  const out = mkdtempSync(join(tmpdir(), 'robonet-non-ascii-'));
  onTestFinished(() => rmSync(out, { recursive: true }));
  const build = [
    'scripts/build.ts',
    '--only',
    `agent-${native}`,
    '--agent-entry',
    'scripts/executable/fixtures/non-ascii.ts',
    '--out',
    out,
  ];
  execFileSync(process.execPath, build, { cwd: root, stdio: 'pipe' });
  expect((await run([join(out, `robonet-linux-${native}`)])).stdout).toBe('65°C → 温度 🌡 Größe');
});
