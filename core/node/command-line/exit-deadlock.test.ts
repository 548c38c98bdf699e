import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { build } from 'esbuild';
import { expect, onTestFinished, test } from 'vitest';

// The buffer takes a small heap past its limit. The exit then comes while V8 compiles `large` on a worker thread.
const PROGRAM = `
import { tuneHeapForTransfers } from '#core/node/buffer-collection.ts';
import { runProcess } from '#core/node/command-line/process.ts';

const large = new Function('a', 'let sum = 0;' + 'if (a === -1) sum += a.x;'.repeat(5000) + 'return sum');
function run() {
  large(1);
  tuneHeapForTransfers();
  gc();
  const buffer = new Uint8Array(30 * 2 ** 20);
  const { reallyExit } = process;
  process.reallyExit = (code) => {
    for (let count = 0; count < 100; count += 1) large(1);
    buffer.fill(1, 0, 2 ** 20);
    reallyExit(code);
  };
  return 3;
}
void runProcess({ name: 'bulk', summary: '', version: '', verbs: [{ name: 'put', summary: '', run }] });
`;

test('a command that has moved bulk data exits while V8 is compiling', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'robonet-exit-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  // Bundled, because Node's TypeScript loader would make the heap too large.
  const { outputFiles } = await build({
    stdin: { contents: PROGRAM, resolveDir: import.meta.dirname },
    bundle: true,
    platform: 'node',
    write: false,
  });
  const program = join(folder, 'program.cjs');
  writeFileSync(program, outputFiles[0].contents);
  const options = { timeout: 60_000, killSignal: 'SIGKILL', encoding: 'utf8' };
  // The deadlock depends on the timing of two threads.
  for (let attempt = 0; attempt < 25; attempt += 1) {
    const { status, stderr } = spawnSync(process.execPath, ['--expose-gc', program, 'put'], options);
    expect({ status, stderr }).toEqual({ status: 3, stderr: '' });
  }
});
