import { execFileSync } from 'node:child_process';
import { hash } from 'node:crypto';
import { resolve } from 'node:path';
import { expect, test } from 'vitest';
import { isTest, readTree, typescriptOf } from '#scripts/tidy/source-tree.ts';
import { bundle } from './bundle.ts';
import { codeCaches, launcherFor, missingCacheText } from './code-cache.ts';
import { ENGINE_FLAGS } from './engine-flags.ts';
import { EAGER_MARK } from './piece-archive.ts';

const root = resolve(import.meta.dirname, '../..');
const HEADER_BYTES = 32;

/** The V8 flags that the programs set while they run. A number stands in for a value that depends on the machine. */
function flagsInSource() {
  const known = execFileSync(process.execPath, ['--v8-options'], { encoding: 'utf8' });
  return [...typescriptOf(readTree(root))]
    .filter(([path]) => /^(agent|core|mesh|provisioner)\//.test(path) && !isTest(path))
    .filter(([, text]) => text.includes('setFlagsFromString'))
    .flatMap(([, text]) => text.match(/(?<=['`])--[a-z-]+=?/g) ?? [])
    .filter((flag) => known.includes(`  ${flag.replace(/^--no-/, '--').replace('=', '')} (`))
    .map((flag) => (flag.endsWith('=') ? `${flag}64` : flag));
}

test('no V8 flag of the programs alters bytecode, so start.ts may use the cache under all of them', async () => {
  const { text } = await bundle(root, 'scripts/executable/fixtures/lazy-packages.ts');
  const bytecodeUnder = async (flags) => {
    const setting = `process.getBuiltinModule('v8').setFlagsFromString('${flags.join(' ')}')`;
    const node = [process.execPath, '--import', `data:text/javascript,${setting}`];
    const caches = await codeCaches(new Map([['main.js', EAGER_MARK + text]]), node);
    return hash('sha256', caches.get('main.js').subarray(HEADER_BYTES));
  };
  const flags = [...ENGINE_FLAGS, ...flagsInSource()];
  expect(flags).toEqual(expect.arrayContaining(['--expose-gc', '--no-allocation-site-pretenuring']));
  const plain = await bytecodeUnder([]);
  expect(await bytecodeUnder(flags)).toBe(plain);
  expect(await bytecodeUnder(['--no-ignition-reo'])).not.toBe(plain);
}, 60_000);

test('the other architecture needs the emulator and its libraries, and the warning names their packages', () => {
  const other = process.arch === 'x64' ? 'arm64' : 'x64';
  expect(launcherFor(process.arch, () => false)).toEqual([]);
  expect(launcherFor(other, () => true)?.[0]).toMatch(/^qemu-\w+-static$/);
  expect(launcherFor(other, (name) => !name.endsWith('-static'))?.[0]).toMatch(/^qemu-\w+$/);
  expect(launcherFor(other, (name) => !name.startsWith('qemu'))).toBeUndefined();
  expect(launcherFor(other, (name) => name.startsWith('qemu'))).toBeUndefined();
  expect(launcherFor(other, (name) => !name.endsWith('libatomic.so.1'))).toBeUndefined();
  expect(missingCacheText('arm64')).toContain(
    'apt install qemu-user-static libc6-arm64-cross libstdc++6-arm64-cross libatomic1-arm64-cross',
  );
});
