import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { dropLibatomic } from './drop-libatomic.ts';

const node = readFileSync(process.execPath);

/** V8 calls the function to allocate and free the table entries of WebAssembly functions, here from four threads. */
const PROGRAM = `
  const { Worker } = require('node:worker_threads');
  const work = () => {
    for (let value = 0; value < 3000; value++) {
      const code = [10, 6, 1, 4, 0, 65, value % 64, 11];
      const name = [0, 4, 1, 97, value % 256, value >> 8];
      const bytes = [0, 97, 115, 109, 1, 0, 0, 0, 1, 5, 1, 96, 0, 1, 127, 3, 2, 1, 0, 7, 5, 1, 1, 102, 0, 0, ...code, ...name];
      const { f } = new WebAssembly.Instance(new WebAssembly.Module(Uint8Array.from(bytes))).exports;
      if (f() !== value % 64) throw new Error('another function was called');
      if (value % 500 === 0) gc();
    }
    console.log('done');
  };
  for (let thread = 0; thread < 4; thread++) new Worker('(' + work + ')()', { eval: true });`;

test('this very Node works without libatomic', { timeout: 60_000 }, () => {
  const folder = mkdtempSync(join(tmpdir(), 'robonet-libatomic-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const changed = join(folder, 'node');
  writeFileSync(changed, dropLibatomic(node), { mode: 0o755 });
  const librariesOf = (path) => execFileSync('ldd', [path], { encoding: 'utf8' });
  expect(librariesOf(process.execPath)).toContain('libatomic');
  expect(librariesOf(changed)).not.toContain('libatomic');
  expect(execFileSync(changed, ['--expose-gc', '-e', PROGRAM], { encoding: 'utf8' })).toBe('done\n'.repeat(4));
});

test('a Node that needs another function of the library is refused', () => {
  const other = Buffer.from(node);
  other.write('__atomic_load_16\0', other.indexOf('__atomic_compare_exchange\0'));
  expect(() => dropLibatomic(other)).toThrow('imports __atomic_load_16 from libatomic.so.1');
});
