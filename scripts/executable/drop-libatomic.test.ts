import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { dropLibatomic } from './drop-libatomic.ts';
import { nodeBase, pinnedNodePackage } from './node-base.ts';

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

test('the pinned Node runs WebAssembly in four threads without libatomic', { timeout: 60_000 }, () => {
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

// Each row has the end of one call's argument set-up in the pinned Node, and the same with a change.
test.each([
  ['x64', 'another size', '48894[5d]..bf08000000(?=4c89f6488d55..488d4d..41b8)', (hex) => hex.replace('bf08', 'bf10')],
  ['x64', 'a size that is overwritten', 'bf080000004c89f6(?=488d55..488d4d..41b8)', () => 'bf080000004c89f7'],
  ['arm64', 'another size', '00018052(?=e10314aaa4008052a5008052)', () => '00028052'],
  ['arm64', 'a size that is overwritten', '00018052e10314aa(?=a4008052a5008052)', () => '00018052e00314aa'],
])('a Node for %s that passes %s is refused', async (architecture, _, pattern, change) => {
  const path = await nodeBase(await pinnedNodePackage(join(import.meta.dirname, '../..'), architecture), () => {});
  const changed = Buffer.from(readFileSync(path, 'hex').replaceAll(new RegExp(pattern, 'g'), change), 'hex');
  expect(() => dropLibatomic(changed)).toThrow(/may call __atomic_compare_exchange with another size than 8, at 0x/);
});
